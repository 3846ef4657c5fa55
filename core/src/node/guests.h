// Runs guests: nodes of their own in this process, each with its certificate and its plugins.
#pragma once

#include <memory>
#include <mutex>

#include "config/config.h"
#include "rpc/loopback.h"
#include "swarm/agent.h"
#include "swarm/consensus.h"
#include "swarm/guests.h"
#include "swarm/log.h"
#include "swarm/runtime.h"

namespace swarm::node {

// Threading: [any]. Outlives its guests.
class GuestHouse final : public Guests {
 public:
  // `runtime`: for the guests. `find`: as for config::Load; called by one thread at a time.
  // `network`, `loopback`, `host`: of the node that they reach the cluster through.
  GuestHouse(Runtime& runtime, Logger logger, config::FindPlugin find, Network& network,
             rpc::Loopback& loopback, const NodeInfo& host);

  // For guests that start from now on: the managers that they connect to. Null: this node manages,
  // and passes their calls on.
  void UseManagers(std::shared_ptr<ManagerSource> managers);

  Result<std::unique_ptr<Guest>> Start(const GuestOptions& options,
                                       GuestEvents events) noexcept override;

 private:
  Runtime& runtime_;
  const Logger logger_;
  std::mutex mutex_;
  const config::FindPlugin find_;            // guarded by mutex_
  std::shared_ptr<ManagerSource> managers_;  // guarded by mutex_
  Network& network_;
  rpc::Loopback& loopback_;
  const NodeInfo& host_;
};

}  // namespace swarm::node
