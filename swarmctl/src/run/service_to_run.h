// Finds the service of `swarmctl run` in the cluster, or in the Compose files of the current
// folder.
#pragma once

#include <string>
#include <vector>

#include "cli/command.h"

namespace swarm::ctl {

// The flags that FindServiceToRun reads.
std::vector<FlagSpec> ServiceToRunFlags();

// A service that is only in the files, such as one of an inactive profile, has no ID. Its image is
// built, and the networks, secrets and configs that it lacks are added to its stack.
Result<pb::Service> FindServiceToRun(Invocation& run, const std::string& name);

}  // namespace swarm::ctl
