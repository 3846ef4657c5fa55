// Changes of a service's specification.
#pragma once

#include "swarmkit/v1/objects.pb.h"

namespace swarm::services {

// Gives the service another specification, as an update by a client does: the present one can be
// returned to, and the orchestrator begins an update.
void BeginVersion(::docker::swarmkit::v1::ServiceSpec spec,
                  ::docker::swarmkit::v1::Service* service);

}  // namespace swarm::services
