// Which hosts of engines are there, as far as any manager can tell. What workers host, the leader
// takes from them much sooner (host_service.h), unless a Docker Engine leads.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "swarm/rpc.h"
#include "swarm/runtime.h"
#include "swarmkit/v1/control.pb.h"

namespace swarm::engine_pool {

namespace pb = ::docker::swarmkit::v1;

// Threading: one loop.
class Hosts {
 public:
  // `lost` runs from time to time while one of them is lost.
  Hosts(std::shared_ptr<Loop> loop, std::shared_ptr<Channel> manager, std::function<void()> lost);

  // Those that have engines, besides this node, and whether they have them as workers. While there
  // are some, they are looked after.
  void Follow(const std::map<std::string, bool>& hosts);
  // Whether it is no manager any more, or no other manager reaches it; of a worker: whether its
  // node is down.
  bool IsLost(const std::string& node_id) const;

 private:
  struct Host {
    bool worker = false;
    int absences = 0;  // in a row
  };
  void Look();
  void OnNodes(const pb::ListNodesResponse& nodes);

  const std::shared_ptr<Loop> loop_;
  const std::shared_ptr<Channel> manager_;
  const std::function<void()> lost_;
  std::map<std::string, Host> hosts_;  // by node ID
  std::unique_ptr<Timer> timer_;       // null: nobody is looked after
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace swarm::engine_pool
