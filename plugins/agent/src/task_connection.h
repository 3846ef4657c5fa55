// A task on the networks of its node: when others find it, and when it leaves. Its executor has
// connected it.
// Threading: [loop].
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "swarm/bind.h"
#include "swarm/function.h"
#include "swarm/runtime.h"
#include "swarm/task_networks.h"

namespace swarm::agent {

class TaskConnection : public std::enable_shared_from_this<TaskConnection> {
 public:
  // `known`: the task has run before, so others may have found it already.
  TaskConnection(Loop& loop, std::weak_ptr<Loop> weak_loop, TaskNetworks& networks,
                 std::string task_id, bool known);

  void Announce();
  // Each returns true if it is done. Otherwise `then` runs once it is, or after a few seconds.
  bool Withdraw(Function<void()> then);
  bool Disconnect(Function<void()> then);

 private:
  enum class Stage : std::uint8_t {
    kUnknown,
    kKnown,
    kWithdrawing,
    kWithdrawn,
    kDisconnecting,
    kDisconnected
  };

  // A callback for any thread, which is also called if nobody else calls it for too long.
  Function<void()> Reaching(Stage next);
  void Reach(Stage next);

  Loop& loop_;
  const std::weak_ptr<Loop> weak_loop_;
  TaskNetworks& networks_;
  const std::string task_id_;
  Stage stage_;
  bool announced_ = false;
  std::unique_ptr<Timer> limit_;
  Function<void()> then_;
};

}  // namespace swarm::agent
