// The login for a registry that a service carries for its nodes (PullOptions.registry_auth).
// Threading: [any]; pure functions.
#pragma once

#include <string>
#include <string_view>

#include "swarm/status.h"

namespace swarm::services {

// "host" or "host:port"; "" if `image` is no name of an image.
std::string RegistryOf(std::string_view image);

// The login that a config.json of Docker's client has for `registry`, encoded as a service stores
// it; "" if it has none. Errors tell nothing of the file's content.
Result<std::string> LoginFromDockerConfig(std::string_view config, const std::string& registry);

}  // namespace swarm::services
