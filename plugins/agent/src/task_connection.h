// Drives a task through TaskNetworks: it is a backend of its service while it runs, and is detached
// after its exit. The task's executor has already connected the task.
// Threading: [loop].
#pragma once

#include <string>

#include "swarm/task_networks.h"
#include "task_step.h"

namespace swarm::agent {

class TaskConnection final : public TaskStep {
 public:
  TaskConnection(TaskNetworks& networks, const pb::Task& task);

  Async<Status> AfterStart(TaskRunner& task) override;
  // Announces a task that has waited for its ports. PortCheck must amend the status first.
  void Amend(TaskRunner& task, const StepResult& result, pb::TaskStatus* status) override;
  Async<Status> BeforeStop(TaskRunner& task) override;
  Async<Status> AfterExit(TaskRunner& task) override;

 private:
  TaskNetworks& networks_;
  const std::string task_id_;
  const bool awaits_ports_;
  bool is_held_ = false;  // it has started, but is not announced yet
  bool known_;            // other nodes may send requests to the task
};

}  // namespace swarm::agent
