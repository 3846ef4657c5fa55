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
  TaskConnection(TaskNetworks& networks, const pb::Task& task)
      : networks_(networks), task_id_(task.id()), known_(task.status().state() == pb::RUNNING) {}

  Async<Status> AfterStart(TaskRunner& task) override;
  Async<Status> BeforeStop(TaskRunner& task) override;
  Async<Status> AfterExit(TaskRunner& task) override;

 private:
  TaskNetworks& networks_;
  const std::string task_id_;
  bool known_;  // other nodes may send requests to the task
};

}  // namespace swarm::agent
