// What the kernel remembers of connections.
#pragma once

#include <string>
#include <vector>

#include "swarm/status.h"

namespace swarm::links {

enum class Connections { kAll, kUdp };

// Forgets connections from or to the addresses, before or after translation, in the namespace of
// the calling thread. Returns how many there were.
Result<int> ForgetConnections(const std::vector<std::string>& addresses,
                              Connections which = Connections::kAll);

}  // namespace swarm::links
