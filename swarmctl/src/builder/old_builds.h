// Removes the loaded builds that a deployment has made useless, so that they do not pile up.
#pragma once

#include <set>
#include <string>

#include "cli/command.h"

namespace swarm::ctl {

// Returns the digests of the builds that these services run or can roll back to.
std::set<std::string> BuildsOf(const pb::ListServicesResponse& services);
// Removes those of `builds` that no service of the cluster runs or can roll back to.
Status RemoveUnusedBuilds(Invocation& run, std::set<std::string> builds);

}  // namespace swarm::ctl
