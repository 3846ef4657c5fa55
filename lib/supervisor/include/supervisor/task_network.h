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

// Threading: one user at a time.
class TaskNetwork {
 public:
  TaskNetwork(TaskNetworks& networks, std::shared_ptr<const pb::Task> task)
      : networks_(networks),
        task_id_(task->id()),
        carried_(networks.Carries(*task)),
        task_(std::move(task)) {}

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
    if (carried_) networks_.Withdraw(task_id_, [] {});
  }
  // The task has ended. The agent disconnects only those that the node's networks carry.
  void End() const {
    if (!carried_) networks_.Disconnect(task_id_, [] {});
  }

 private:
  TaskNetworks& networks_;
  const std::string task_id_;
  const bool carried_;  // false: it has only a way out of the node, and ports in mode host
  std::shared_ptr<const pb::Task> task_;  // null once connected
  std::optional<pb::PortStatus> ports_;
};

}  // namespace swarm::supervisor
