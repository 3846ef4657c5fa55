// Checks whether this machine can run a node: runs the plugins' checks, and checks the node's ports
// and the clock. `clock` is the caller's time in seconds since 1970, or 0. Threading: [blocking].
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "config/config.h"

namespace swarm::daemon {

// Implements `swarmd check`. Returns the exit code.
int PrintMachineCheck(const config::NodeConfig& config, std::int64_t clock);
// Runs only the quick checks, for `swarmctl init` and `join`. Returns the texts of the findings.
std::vector<std::string> QuickMachineCheck(const config::NodeConfig& config, std::int64_t clock);

}  // namespace swarm::daemon
