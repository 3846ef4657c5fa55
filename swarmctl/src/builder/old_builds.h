// Removes the loaded builds that a deployment has made useless, so that they do not pile up.
#pragma once

#include <set>
#include <string>

#include "cli/command.h"
#include "swarmd/v1/images.pb.h"

namespace swarm::ctl {

// Returns the digests of the builds that these services run or can roll back to.
std::set<std::string> BuildsOf(const pb::ListServicesResponse& services);
// Removes `builds` and the earlier builds of the same images. A build is kept if a service runs it
// or can roll back to it, if a stored release uses it, or if it is the newest of its name.
Status RemoveUnusedBuilds(Invocation& run, const std::set<std::string>& builds);

// Removes all loaded builds that no service or kept release needs, except the newest of each
// name.
Result<swarmd::v1::RemoveImagesResponse> RemoveAllUnusedBuilds(Invocation& run);

}  // namespace swarm::ctl
