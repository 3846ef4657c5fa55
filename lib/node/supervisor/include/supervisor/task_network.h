// The networks of one task, which its process waits for.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "supervisor/task_folder.h"
#include "swarm/function.h"
#include "swarm/task_networks.h"

namespace swarm::supervisor {

// Writes a file that every user can read. It keeps its inode, so a task that has it mounted sees
// the text.
Status WriteForAll(const std::string& path, const std::string& text);

// Fails if `networks` would leave out one of the task's networks. The way out of the node stands
// for the predefined network `bridge`.
Status CheckAllCarried(const TaskNetworks& networks, const pb::Task& task);

// Threading: one user at a time.
class TaskNetwork {
 public:
  // `networks` may be null for a task with the network mode none, which is connected to nothing.
  TaskNetwork(TaskNetworks* networks, std::shared_ptr<const pb::Task> task);

  // By this object: after a restart of the node its networks are told again.
  bool connected() const { return task_ == nullptr; }
  // As they are published.
  const std::optional<pb::PortStatus>& ports() const { return ports_; }

  // As CheckAllCarried. Only before it is connected.
  Status Check() const { return carried_ ? CheckAllCarried(*networks_, *task_) : Status::Ok(); }
  // `pid`: of a process in the namespace. Pass on to Take what `done` gets.
  void Connect(std::int32_t pid, Function<void(Result<ConnectedTask>)> done) const;
  // Lets the command begin if it waits.
  Status Take(const Result<ConnectedTask>& connected, const TaskFolder& folder);
  // Others no longer look for the task.
  void Withdraw() const {
    if (carried_) networks_->Withdraw(task_id_, [] {});
  }
  // The task has ended. The agent disconnects only those that the node's networks carry.
  void End() const {
    if (networks_ != nullptr && !carried_) networks_->Disconnect(task_id_, [] {});
  }

 private:
  TaskNetworks* const networks_;  // null: it has the network mode none
  const std::string task_id_;
  const bool carried_;  // false: it has only a way out of the node, and ports in mode host
  std::shared_ptr<const pb::Task> task_;  // null once connected
  std::optional<pb::PortStatus> ports_;
};

}  // namespace swarm::supervisor
