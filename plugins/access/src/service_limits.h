// What a deployer's services may ask for and refer to.
#pragma once

#include <string>

#include "lookups.h"

namespace swarm::access {

// InvalidArgument if the other checks, whose thread serves all grants, would take too long.
Status CheckSize(const pb::ServiceSpec& spec);

// PermissionDenied if the tasks of `spec` reach the node or the objects of other stacks, and no
// rule permits it. While they run the same program as those of `stored`, which may be null, they
// keep what an administrator gave them.
Status CheckReach(Lookups& lookups, const pb::ServiceSpec& spec, const pb::ServiceSpec* stored);

// PermissionDenied if a service with more than the deployer may have would run what is loaded under
// this name.
Status CheckUsersOfImage(Lookups& lookups, const std::string& image);

// PermissionDenied if the service newly names an image that another stack's deployer can replace.
Status CheckImageOwner(const Lookups& lookups, const pb::ServiceSpec& spec,
                       const pb::ServiceSpec* stored);

// Clients give a service its key in the Compose file as an alias on every network. This removes it
// where CheckAliases would refuse it.
void LeaveOutShortAlias(Lookups& lookups, pb::ServiceSpec* spec, const pb::ServiceSpec* stored);

// PermissionDenied if the service would get the traffic of another stack's service.
Status CheckAliases(Lookups& lookups, const pb::ServiceSpec& spec, const pb::ServiceSpec* stored);

}  // namespace swarm::access
