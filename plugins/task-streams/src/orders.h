// Tracks the nodes that listen on this manager, and the pending orders. An order asks a node to
// open a stream to this manager with the call Attach.
//
// An order does not contain the client's request, which is sent only over the first stream that the
// node opens. So an order can be sent twice, or by several managers at once, and nothing runs
// twice.
// Threading: [loop].
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <string>

#include "swarm/function.h"
#include "swarm/rpc.h"
#include "swarm/runtime.h"

namespace swarm::task_streams {

class Orders : public std::enable_shared_from_this<Orders> {
 public:
  Orders(std::weak_ptr<Loop> loop, std::unique_ptr<Random> random);

  // Accepts a Listen call, which replaces the same node's earlier call.
  void Listen(ServerStreamPtr stream);
  // Accepts an Attach call whose first frame named `order_id`.
  void Attach(ServerStreamPtr stream, const std::string& order_id);
  bool IsListening(const std::string& node_id) const { return listeners_.contains(node_id); }

  // The node gets the order now, or when it begins to listen. Returns the order's id.
  std::string Place(const std::string& node_id, Function<void(ServerStreamPtr)> attached);
  // Does nothing if the order is gone.
  void Withdraw(const std::string& order_id) { pending_.erase(order_id); }
  void EndAll(const Status& why);

 private:
  struct Listening {
    ServerStreamPtr stream;
    std::shared_ptr<std::atomic<int>> unsent = std::make_shared<std::atomic<int>>(0);
  };
  struct Pending {
    std::string node_id;
    Function<void(ServerStreamPtr)> attached;
  };

  void Send(const std::string& node_id, const std::string& order_id);

  const std::weak_ptr<Loop> loop_;
  const std::unique_ptr<Random> random_;
  std::map<std::string, Listening> listeners_;  // by node
  std::map<std::string, Pending> pending_;      // by order
};

}  // namespace swarm::task_streams
