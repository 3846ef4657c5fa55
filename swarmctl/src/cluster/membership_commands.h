// swarmctl init, join, leave, unlock and ready: the commands that are about the local node itself.
#pragma once

#include "cli/command.h"

namespace swarm::ctl {

Command InitCommand();
Command JoinClusterCommand();

// Works like `init`, but if an interrupted run already created the cluster, does only the rest.
Status CreateOrFinishCluster(Invocation& run);

}  // namespace swarm::ctl
