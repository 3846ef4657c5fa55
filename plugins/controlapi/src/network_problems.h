// Turns what the nodes have measured of their networks into problems: one for each node with a
// fault, and one for each service that visitors cannot reach through some node.
#pragma once

#include <vector>

#include "swarm/problems.h"
#include "swarm/store.h"

namespace swarm::controlapi {

// `nodes` are all nodes of the cluster.
void FindNetworkProblems(const std::vector<const pb::Node*>& nodes, const View& view, WallTime now,
                         ProblemList* out);

}  // namespace swarm::controlapi
