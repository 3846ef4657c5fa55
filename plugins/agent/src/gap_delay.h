// Makes new connections wait while a task is replaced stop-first on this node
// (attachment/connection_delays.h). A joiner's connections arrive through its owner's task.
// Threading: [loop].
#pragma once

#include <chrono>
#include <string>
#include <utility>

#include "attachment/connection_delays.h"
#include "task_step.h"

namespace swarm::agent {

class GapDelay final : public TaskStep {
 public:
  // Both functions return a task's ID, or "".
  struct Parts {
    attachment::ConnectionDelays& networks;
    Function<std::string(const std::string& task_id)> successor_of;
    Function<std::string(const std::string& task_id)> network_owner_of;
  };
  explicit GapDelay(Parts parts) : parts_(std::move(parts)) {}

  Async<Status> AfterStart(TaskRunner& task) override;
  Async<Status> BeforeStop(TaskRunner& task) override;

 private:
  Parts parts_;
};

}  // namespace swarm::agent
