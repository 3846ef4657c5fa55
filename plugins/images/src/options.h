// The plugin's settings, as the store takes them.
#pragma once

#include <string>

#include "images/store.h"
#include "swarm/settings.h"
#include "swarm/status.h"

namespace swarm::image_sharing {

Result<images::StoreOptions> ReadOptions(const Settings& settings, const std::string& state_dir);

}  // namespace swarm::image_sharing
