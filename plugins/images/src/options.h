// Converts the plugin's settings into options for the node's image store and for registry clients.
#pragma once

#include <string>

#include "images/store.h"
#include "registry/client.h"
#include "swarm/settings.h"
#include "swarm/status.h"

namespace swarm::image_sharing {

Result<registry::ClientOptions> ReadRegistryOptions(const Settings& settings);
Result<images::StoreOptions> ReadOptions(const Settings& settings, const std::string& state_dir);

}  // namespace swarm::image_sharing
