// `swarmd` without a subcommand: one node until it is told to stop.
#pragma once

#include "config/config.h"
#include "default_executor.h"

namespace swarm::daemon {

// Exit code: 0 after a signal, 1 when the node could not start or go on.
// `find`: for the plugins of further nodes in this process.
int RunNode(config::NodeConfig config, config::FindPlugin find, const DefaultExecutor& executor);

}  // namespace swarm::daemon
