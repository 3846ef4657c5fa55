// swarmctl init, join, leave, unlock and ready: the commands that are about the local node itself.
#pragma once

#include "cli/command.h"

namespace swarm::ctl {

Command InitCommand();
Command JoinClusterCommand();

// Works like `init`. If an interrupted run has already created the cluster, it skips the creation
// and performs only the remaining steps.
Status CreateOrFinishCluster(Invocation& run);

}  // namespace swarm::ctl
