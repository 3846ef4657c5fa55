// Guesses whether a service is a server, or a command that may exit. Threading: [any]; pure
// functions.
#pragma once

#include "swarmkit/v1/specs.pb.h"

namespace swarm::services {

// Whether the service has a published port, a domain or a health check.
bool LooksLikeServer(const ::docker::swarmkit::v1::ServiceSpec& spec);

}  // namespace swarm::services
