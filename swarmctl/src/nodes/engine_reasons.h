// What the cluster says of Docker Engines that are nodes by their addresses.
#pragma once

#include <map>
#include <string>

#include "manager/client.h"

namespace swarm::ctl {

// Why such nodes are down, by node ID. Empty if the manager knows no engines.
std::map<std::string, std::string> EngineReasons(Client& client);

}  // namespace swarm::ctl
