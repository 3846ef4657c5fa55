// What the kernel knows of the way from this machine to other nodes.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "reach.h"

namespace swarm::network_overlay {

// Use it in the host's network namespace. Probes go to `tunnel_port`, which is open between nodes.
std::unique_ptr<HostRoutes> MakeHostRoutes(std::uint16_t tunnel_port);

// The address from which this machine reaches that IP address; empty: it has no route there.
std::string SourceTowards(const std::string& address);
// The name of the interface that has the IP address; empty: none has it.
std::string InterfaceWith(const std::string& address);

}  // namespace swarm::network_overlay
