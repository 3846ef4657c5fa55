// swarmctl cluster upgrade.
#pragma once

#include "cli/command.h"

namespace swarm::ctl {

Command ClusterUpgradeCommand();

}  // namespace swarm::ctl
