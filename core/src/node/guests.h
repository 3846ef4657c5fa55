// Runs guests: additional nodes in this process, each with its own certificate and plugins.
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

// Threading: [any]. The object must outlive its guests.
class GuestHost final : public Guests {
 public:
  // The guests run on `runtime`. `find` and `standard` are as for config::Load, and are used by one
  // thread at a time. `network`, `loopback` and `host` belong to the node through which the guests
  // reach the cluster.
  GuestHost(Runtime& runtime, Logger logger, config::FindPlugin find, config::StandardSet standard,
            Network& network, rpc::Loopback& loopback, const NodeInfo& host);

  // Sets the managers that newly started guests connect to. If null, this node is a manager and
  // forwards the guests' calls.
  void UseManagers(std::shared_ptr<ManagerSource> managers);

  Result<std::unique_ptr<Guest>> Start(const GuestOptions& options,
                                       GuestEvents events) noexcept override;

 private:
  Runtime& runtime_;
  const Logger logger_;
  std::mutex mutex_;
  const config::FindPlugin find_;            // guarded by mutex_
  const config::StandardSet standard_;       // guarded by mutex_
  std::shared_ptr<ManagerSource> managers_;  // guarded by mutex_
  Network& network_;
  rpc::Loopback& loopback_;
  const NodeInfo& host_;
};

}  // namespace swarm::node
