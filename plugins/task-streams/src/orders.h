// The nodes that listen at this manager, and the orders that wait for them to attach.
//
// An order says nothing of what is wanted. That is sent only over the stream that is chosen, so an
// order may be given twice, and at several managers at once, and still nothing runs twice.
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

  // Takes a call of Listen. It replaces an earlier one of the same node.
  void Listen(ServerStreamPtr stream);
  // Takes a call of Attach whose first frame has named `order_id`.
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
