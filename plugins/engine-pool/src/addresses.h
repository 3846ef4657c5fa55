// The engines that a configuration names.
#pragma once

#include <string>
#include <vector>

#include "swarm/status.h"

namespace swarm::engine_pool {

// "tcp://10.0.0.[1:20]:2376" names twenty; an address without a scheme is one of TCP. No engine
// comes twice. InvalidArgument quotes the entry that is wrong.
Result<std::vector<std::string>> Expand(const std::vector<std::string>& entries);

// The engine's IP address; empty if its address names none.
std::string IpOf(const std::string& address);

}  // namespace swarm::engine_pool
