// What the first leader of a new cluster writes: the cluster itself and the node it runs on.
#pragma once

#include <string>
#include <vector>

#include "address_pools.h"
#include "swarm/runtime.h"
#include "swarm/settings.h"
#include "swarm/store.h"

namespace swarm::ca {

inline constexpr std::string_view kManagerKeySubsystem = "swarm-manager";

// What the founder has chosen for the cluster and for its own node.
struct FoundingOptions {
  AddressPools pools = {};
  std::uint32_t data_path_port = 0;  // 0: the usual one
  pb::NodeSpec::Availability availability = pb::NodeSpec::ACTIVE;
};

// The cluster object named "default", or null when there is none yet.
std::shared_ptr<const pb::Cluster> FindCluster(const Reader& reader);

// A transaction that makes the objects which are absent and leaves the others as they are.
// `external`: who signs certificates besides, or instead of, the cluster.
TransactionFn FoundingTransaction(const NodeInfo& node, Random& random,
                                  const std::vector<pb::ExternalCA>& external = {},
                                  const FoundingOptions& options = {});

}  // namespace swarm::ca
