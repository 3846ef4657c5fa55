// A channel to whichever of several managers answers.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "swarm/rpc.h"
#include "swarm/status.h"

namespace swarm::ctl {

using ConnectTo = std::function<Result<std::shared_ptr<Channel>>(const std::string& address)>;

// Says whether a manager with that cluster's id is the one that is meant.
using CheckCluster =
    std::function<Status(const std::string& cluster_id, const std::string& address)>;

// Asks the manager for its cluster, which needs a leader.
Status ProbeManager(Channel& channel, const std::string& address, const CheckCluster& check);

// Tries the addresses in turn, until one answers for the leader. After a call has failed with
// Unavailable, the next one blocks while it searches again. No call is repeated, because a change
// may have been made. Without `check`, the first manager that answers decides the cluster.
Result<std::shared_ptr<Channel>> ConnectToAny(std::vector<std::string> addresses, ConnectTo connect,
                                              CheckCluster check = nullptr);

}  // namespace swarm::ctl
