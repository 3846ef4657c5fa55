// The cluster's status of the Docker Engines that were added as nodes by their addresses.
#pragma once

#include <map>
#include <string>

#include "manager/client.h"

namespace swarm::ctl {

// Returns an entry for each such engine, keyed by node ID. Its value says why the node is down, and
// may be empty. The map is empty if the manager knows no engines.
std::map<std::string, std::string> EngineReasons(Client& client);

}  // namespace swarm::ctl
