// Each port that a service names in swarm.domain gets a port of the routing mesh. A node publishes
// that port only at some loopback addresses, where its proxy connects.
// Threading: [any]; pure functions.
#pragma once

#include <cstdint>
#include <string_view>

#include "swarmkit/v1/objects.pb.h"

namespace swarm::domains {

// All of these addresses lead to the same tasks. The proxy takes another one twice a second, which
// makes it open new connections. So it uses none to a task that was withdrawn a second ago.
inline constexpr std::string_view kMeshSubnet = "127.77.0.0/16";

// The port of the mesh that leads to the port `target` of the service's tasks. 0 until it is
// allocated.
std::uint16_t MeshPortOf(const docker::swarmkit::v1::Service& service, std::uint16_t target);

}  // namespace swarm::domains
