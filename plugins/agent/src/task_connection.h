// Drives a task through TaskNetworks: Announce makes it a backend of its service, Withdraw reverses
// that, and Disconnect detaches it. The task's executor has already connected the task.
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
  // `known` means that the task has run before, so other nodes may already know it.
  TaskConnection(Loop& loop, std::weak_ptr<Loop> weak_loop, TaskNetworks& networks,
                 std::string task_id, bool known);

  void Announce();
  // Each returns true if the step is already complete. Otherwise `then` runs on completion, or
  // after a timeout.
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

  // Returns a callback, for any thread, that advances to `next`. A timer does so if the callback is
  // not called in time.
  Function<void()> CallbackToAdvance(Stage next);
  void AdvanceTo(Stage next);

  Loop& loop_;
  const std::weak_ptr<Loop> weak_loop_;
  TaskNetworks& networks_;
  const std::string task_id_;
  Stage stage_;
  bool announced_ = false;
  std::unique_ptr<Timer> timeout_;
  Function<void()> then_;
};

}  // namespace swarm::agent
