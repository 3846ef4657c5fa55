// The state that the controller of a one-off task shares with the stream of its attached client.
#pragma once

#include <atomic>
#include <mutex>
#include <optional>
#include <utility>

#include "swarm/task_access.h"

namespace swarm::executor_docker {

// Threading: [any].
class AttachedClient {
 public:
  AttachedClient(std::optional<TerminalSize> size, bool input)
      : terminal(size), takes_input(input) {}

  // Sets the exit code, or the reason why there is none. Only the first call counts. The stream
  // cannot ask the engine for the exit code, because the container may be removed before a slow
  // client has read all output.
  void SetOutcome(Result<int> outcome) {
    const std::lock_guard lock(mutex_);
    if (!outcome_) outcome_.emplace(std::move(outcome));
  }
  std::optional<Result<int>> outcome() {
    const std::lock_guard lock(mutex_);
    return outcome_;
  }

  const std::optional<TerminalSize> terminal;
  const bool takes_input;
  // Whether the engine has accepted the connection and the client is still there.
  std::atomic<bool> connected = false;

 private:
  std::mutex mutex_;
  std::optional<Result<int>> outcome_;  // guarded by mutex_
};

}  // namespace swarm::executor_docker
