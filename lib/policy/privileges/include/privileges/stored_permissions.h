// The permissions that the cluster keeps with the grants of deployers.
#pragma once

#include <string>
#include <vector>

#include "privileges/grant.h"
#include "swarmd/v1/grants.pb.h"

namespace swarm::privileges {

// A deployer for whom none were stored may publish ports and enter its tasks.
std::vector<std::string> PermissionsOf(const swarmd::v1::Grant& grant);
bool Permits(const swarmd::v1::Grant& grant, const Asked& asked);
// The deployers to whose stacks the service belongs. That includes grants that have expired.
std::vector<swarmd::v1::Grant> DeployersOf(const pb::Annotations& service, const Reader& objects);

}  // namespace swarm::privileges
