// Predicts where a service's tasks would run, so that a client can warn of surprises.
// Threading: [any]; pure functions.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "swarmkit/v1/objects.pb.h"

namespace swarm::services {

// The state of the cluster, as a client has read it.
struct ClusterFacts {
  std::vector<::docker::swarmkit::v1::Node> nodes;
  std::map<std::string, std::string> network_drivers;  // by the networks' ids
};

struct PlacementWarning {
  std::string text;
  bool runs_nowhere = false;
};

// Returns warnings that no node has the executor or a network driver, or that running tasks keep
// their executor. `before` is the specification that is replaced, or null.
std::vector<PlacementWarning> PlacementWarnings(const ::docker::swarmkit::v1::ServiceSpec& spec,
                                                const ::docker::swarmkit::v1::ServiceSpec* before,
                                                const ClusterFacts& cluster);

// Whether none of the nodes that could run the service supports overlay networks. Returns false if
// the service needs the ingress network, or might run as a plain process.
bool RunsOnlyWithoutOverlay(const ::docker::swarmkit::v1::ServiceSpec& spec,
                            const ClusterFacts& cluster);

}  // namespace swarm::services
