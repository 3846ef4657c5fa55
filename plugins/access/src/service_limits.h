// What a deployer's services may ask for and refer to.
#pragma once

#include "lookups.h"

namespace swarm::access {

// PermissionDenied if the tasks of `spec` reach the node or the objects of other stacks, and no
// rule permits it. While they run the same program as those of `stored`, which may be null, they
// keep what an administrator gave them.
Status CheckReach(Lookups& lookups, const pb::ServiceSpec& spec, const pb::ServiceSpec* stored);

// PermissionDenied if the service would get the traffic of another stack's service.
Status CheckAliases(Lookups& lookups, const pb::ServiceSpec& spec, const pb::ServiceSpec* stored);

}  // namespace swarm::access
