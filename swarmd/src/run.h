// `swarmd` without a subcommand: one node until it is told to stop.
#pragma once

#include "config/config.h"
#include "default_executor.h"
#include "plugin_finder.h"

namespace swarm::daemon {

// Exit code: 0 after a signal, 1 when the node could not start or go on.
// `plugins` has found those of `config`, and finds those of further nodes in this process.
int RunNode(config::NodeConfig config, PluginFinder& plugins, const DefaultExecutor& executor);

}  // namespace swarm::daemon
