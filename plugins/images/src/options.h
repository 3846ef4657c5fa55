// The plugin's settings, as the store and the clients of registries take them.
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
