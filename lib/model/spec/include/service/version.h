// Replaces a service's specification with a new version.
#pragma once

#include "swarmkit/v1/objects.pb.h"

namespace swarm::services {

// Gives the service a new specification, as a client's update does: the present specification is
// kept for a rollback, and the orchestrator begins an update.
void BeginVersion(::docker::swarmkit::v1::ServiceSpec spec,
                  ::docker::swarmkit::v1::Service* service);

// Exchanges the present and the previous specification, as a client's rollback does. The service
// must have a previous specification.
void SwapVersions(::docker::swarmkit::v1::Service* service);

}  // namespace swarm::services
