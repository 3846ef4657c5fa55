// What the kernel knows of the way from this machine to other nodes.
#pragma once

#include <cstdint>
#include <memory>

#include "reach.h"

namespace swarm::network_overlay {

// Use it in the host's network namespace. Probes go to `tunnel_port`, which is open between nodes.
std::unique_ptr<HostRoutes> MakeHostRoutes(std::uint16_t tunnel_port);

}  // namespace swarm::network_overlay
