// The permissions that the cluster keeps with the grants of deployers.
#pragma once

#include <string>
#include <vector>

#include "privileges/grant.h"
#include "swarmd/v1/grants.pb.h"

namespace swarm::privileges {

// Returns the grant's permissions. Without stored permissions, a deployer may publish ports and run
// commands in its tasks.
std::vector<std::string> PermissionsOf(const swarmd::v1::Grant& grant);
bool Permits(const swarmd::v1::Grant& grant, const Asked& asked);
// Returns the grants of the deployers of the service's stack, including expired grants.
std::vector<swarmd::v1::Grant> DeployersOf(const pb::Annotations& service, const Reader& objects);

}  // namespace swarm::privileges
