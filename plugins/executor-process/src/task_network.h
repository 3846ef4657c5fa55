// The networks of one task, which its process waits for.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "swarm/function.h"
#include "swarm/task_networks.h"
#include "task_folder.h"

namespace swarm::executor_process {

// Threading: one user at a time.
class TaskNetwork {
 public:
  TaskNetwork(TaskNetworks& networks, std::shared_ptr<const pb::Task> task)
      : networks_(networks), task_id_(task->id()), task_(std::move(task)) {}

  // By this object: after a restart of the node its networks are told again.
  bool connected() const { return task_ == nullptr; }
  // As they are published.
  const std::optional<pb::PortStatus>& ports() const { return ports_; }

  // `pid`: of a process in the namespace. Pass on to Take what `done` gets.
  void Connect(std::int32_t pid, Function<void(Result<ConnectedTask>)> done) const;
  // Lets the command begin if it waits.
  Status Take(const Result<ConnectedTask>& connected, const TaskFolder& folder);
  // Others no longer look for the task.
  void Withdraw() const {
    networks_.Withdraw(task_id_, [] {});
  }

 private:
  TaskNetworks& networks_;
  const std::string task_id_;
  std::shared_ptr<const pb::Task> task_;  // null once connected
  std::optional<pb::PortStatus> ports_;
};

}  // namespace swarm::executor_process
