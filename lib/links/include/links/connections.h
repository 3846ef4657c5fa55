// What the kernel remembers of connections.
#pragma once

#include <string>
#include <vector>

#include "swarm/status.h"

namespace swarm::links {

// Forgets every connection from or to the address, before or after translation, in the namespace of
// the calling thread. Returns how many there were.
Result<int> ForgetConnections(const std::vector<std::string>& addresses);

}  // namespace swarm::links
