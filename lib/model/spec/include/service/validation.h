// Validates names, networks, secrets and configs. The control API applies these checks, and
// swarmctl applies them to a whole stack before it writes anything.
// Threading: [any]; pure functions.
#pragma once

#include <string_view>

#include "swarm/status.h"
#include "swarmkit/v1/specs.pb.h"

namespace swarm::services {

// Networks with this label exist on every engine. Only the cluster itself may create them.
inline constexpr const char* kPredefinedLabel = "com.docker.swarm.predefined";

// The name of a service or network is a DNS label that may also contain "_".
Status CheckName(std::string_view name);
// Checks the name of a secret or of a config.
Status CheckSecretName(std::string_view name);

Status CheckSecretData(std::string_view data);
Status CheckConfigData(std::string_view data);

Status CheckNetworkSpec(const ::docker::swarmkit::v1::NetworkSpec& spec);

}  // namespace swarm::services
