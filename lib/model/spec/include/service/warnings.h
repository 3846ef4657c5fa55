// What a service asks for in vain.
#pragma once

#include <string>

#include "swarmkit/v1/specs.pb.h"

namespace swarm::services {

// A sentence for the user, or "". Such a service is accepted all the same, as SwarmKit does.
std::string WarningAbout(const ::docker::swarmkit::v1::ServiceSpec& spec);

}  // namespace swarm::services
