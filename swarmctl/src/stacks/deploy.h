// The steps of `stack deploy`: read the cluster, plan, check, build, and apply.
#pragma once

#include <vector>

#include "cli/command.h"
#include "convert/stack.h"
#include "swarm/status.h"

namespace swarm::ctl {

// The flags that DeployStack reads.
std::vector<FlagSpec> DeployFlags();

Status DeployStack(Invocation& run, convert::Stack stack);

}  // namespace swarm::ctl
