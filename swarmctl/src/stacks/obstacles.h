// Finds services that the scheduler could place nowhere, or that every node would reject.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "manager/client.h"
#include "service/placement.h"

namespace swarm::ctl {

struct Obstacle {
  std::string key;   // the service's key in a Compose file, such as "logging"
  std::string text;  // what is wrong, and what to do
  // False if a node that has not described itself may run the service, or if the service is global
  // and is just not meant for any of the present nodes.
  bool certain = true;
};

// If no node can run the service, returns the obstacle of the node that comes closest. Only
// permanent obstacles count, so nodes that are down, drained or busy are candidates too.
std::optional<Obstacle> FindObstacle(const pb::ServiceSpec& spec,
                                     const services::ClusterFacts& cluster);

// Two services that publish one port number at different addresses. Compose runs both on one
// machine, but a node gives a port number to only one task.
struct PortClash {
  std::size_t service = 0;  // positions in `specs`
  std::size_t other = 0;
  std::uint32_t port = 0;
  bool certain = false;  // both can run only on the same node
};

// Leaves out services whose constraints keep them on different nodes.
std::vector<PortClash> FindPortClashes(const std::vector<const pb::ServiceSpec*>& specs,
                                       const services::ClusterFacts& cluster);

}  // namespace swarm::ctl
