// Finds services that the scheduler could place nowhere, or that every node would reject.
#pragma once

#include <optional>
#include <string>

#include "manager/client.h"
#include "service/placement.h"

namespace swarm::ctl {

struct Obstacle {
  std::string key;   // of the service in a Compose file, such as "logging"
  std::string text;  // what is wrong, and what to do
  // False if a node that has not described itself may run the service, or if the service is global
  // and is just not meant for any of the present nodes.
  bool certain = true;
};

// Judges only what lasts, so nodes count that are down, drained or busy. Of the nodes' reasons, it
// returns that of the one which comes nearest to running the service.
std::optional<Obstacle> FindObstacle(const pb::ServiceSpec& spec,
                                     const services::ClusterFacts& cluster);

}  // namespace swarm::ctl
