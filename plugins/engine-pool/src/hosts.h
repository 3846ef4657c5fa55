// Lets any manager track whether the nodes that host engines are alive. The leader frees the
// engines of an unreachable worker much sooner (host_service.h), unless the leader is a Docker
// Engine.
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
  // `lost` is called periodically while any host is lost.
  Hosts(std::shared_ptr<Loop> loop, std::shared_ptr<Channel> manager, std::function<void()> lost);

  // `hosts` has the IDs of the other nodes that host engines; the value is true for a worker. These
  // nodes are polled as long as the map is not empty.
  void Follow(const std::map<std::string, bool>& hosts);
  // Returns whether the host is lost. A manager is lost if it was demoted or no other manager
  // reaches it. A worker is lost if its node is down.
  bool IsLost(const std::string& node_id) const;

 private:
  struct Host {
    bool worker = false;
    int absences = 0;  // consecutive polls in which the host seemed lost
  };
  void PollNodes();
  void OnNodes(const pb::ListNodesResponse& nodes);

  const std::shared_ptr<Loop> loop_;
  const std::shared_ptr<Channel> manager_;
  const std::function<void()> lost_;
  std::map<std::string, Host> hosts_;  // by node ID
  std::unique_ptr<Timer> timer_;       // null while no host is polled
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace swarm::engine_pool
