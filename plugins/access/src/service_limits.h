// Checks the privileges that a deployer's services ask for and the objects that they refer to.
#pragma once

#include <string>

#include "lookups.h"

namespace swarm::access {

// Returns InvalidArgument if the spec is so large that the other checks would take too long. One
// thread runs the checks of all grants.
Status CheckSize(const pb::ServiceSpec& spec);

// Returns PermissionDenied if the tasks of `spec` would get access to the node or to objects of
// other stacks, and the grant has no permission for that. As long as the tasks run the same image
// and command as `stored`, they keep the privileges that an administrator gave them. `stored` may
// be null.
Status CheckReach(Lookups& lookups, const pb::ServiceSpec& spec, const pb::ServiceSpec* stored);

// Returns PermissionDenied if an image loaded under this name would run in a service with
// privileges that the deployer lacks.
Status CheckUsersOfImage(Lookups& lookups, const std::string& image);

// Returns PermissionDenied if the service newly names an image that another stack's deployer can
// replace.
Status CheckImageOwner(const Lookups& lookups, const pb::ServiceSpec& spec,
                       const pb::ServiceSpec* stored);

// Clients add a service's key in the Compose file as an alias on every network. This function
// removes that alias where CheckAliases would refuse it.
void LeaveOutShortAlias(Lookups& lookups, pb::ServiceSpec* spec, const pb::ServiceSpec* stored);

// Returns PermissionDenied if the service would get the traffic of another stack's service.
Status CheckAliases(Lookups& lookups, const pb::ServiceSpec& spec, const pb::ServiceSpec* stored);

// Returns PermissionDenied if `docker exec NAME` could enter this service instead of another
// team's.
Status CheckContainerName(const Lookups& lookups, const pb::ServiceSpec& spec,
                          const pb::ServiceSpec* stored);

}  // namespace swarm::access
