// The internal ports of the routing mesh. A node publishes such a port only at some loopback
// addresses, so that a proxy on the node reaches a service which has no published port. The
// allocator assigns a mesh port to each task port that a service names in swarm.domain.
// Threading: [any]; pure functions.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>

#include "swarmkit/v1/objects.pb.h"

namespace swarm::mesh {

namespace pb = ::docker::swarmkit::v1;

// The loopback addresses at which mesh ports are published. The subnet has two halves:
// - All addresses in 127.77.0.0/16 lead to the same tasks. The proxy switches to another address
//   twice a second, which makes it open new connections. So it reuses no connection to a task that
//   left the load balancer a second ago.
// - A connection to 127.76.X.Y goes, if possible, to the task whose ingress address ends with X.Y.
inline constexpr std::string_view kMeshSubnet = "127.76.0.0/15";

// The range from which mesh ports are allocated.
inline constexpr std::uint16_t kFirstMeshPort = 30'000;
inline constexpr std::uint16_t kLastMeshPort = 32'767;

// Returns the mesh port that leads to the port `target` of the service's tasks, or 0 until it is
// allocated.
std::uint16_t MeshPortOf(const pb::Service& service, std::uint16_t target);

// Maps target ports to mesh ports. The endpoint of a service or task stores the map in a field that
// SwarmKit's protocol lacks. So Docker Engines do not publish these ports,
// clients do not show them, and no request can set them.
using MeshPorts = std::map<std::uint16_t, std::uint16_t>;
MeshPorts MeshPortsOf(const pb::Endpoint& endpoint);
void SetMeshPorts(const MeshPorts& ports, pb::Endpoint* endpoint);

}  // namespace swarm::mesh
