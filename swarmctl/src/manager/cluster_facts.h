// Reads the facts that affect placement, such as the nodes and the networks' drivers, and warns of
// placements that may surprise the user.
#pragma once

#include <string>
#include <utility>

#include "cli/command.h"
#include "constraint/needs.h"
#include "service/placement.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {

// Leaves out facts that cannot be read, because a command must not fail for the sake of a warning.
inline services::ClusterFacts ReadClusterFacts(Client& client, bool with_networks) {
  services::ClusterFacts out;
  auto nodes = client.Call(pb::Control::kListNodes, pb::ListNodesRequest());
  if (!nodes.ok()) return out;
  for (pb::Node& node : *nodes->mutable_nodes()) out.nodes.push_back(std::move(node));
  if (!with_networks) return out;
  const auto found = client.Call(pb::Control::kListNetworks, pb::ListNetworksRequest());
  if (!found.ok()) return out;
  for (const pb::Network& network : found->networks()) {
    out.network_drivers[network.id()] = constraint::DriverOf(network);
  }
  return out;
}

// `before` is the spec that is being replaced, or null.
inline void WarnOfPlacement(Invocation& run, const pb::ServiceSpec& spec,
                            const pb::ServiceSpec* before, const services::ClusterFacts& facts) {
  for (const auto& warning : services::PlacementWarnings(spec, before, facts)) {
    run.Warn("service " + spec.annotations().name() + ": " + warning.text);
  }
}

}  // namespace swarm::ctl
