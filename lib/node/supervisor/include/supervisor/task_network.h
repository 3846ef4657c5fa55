// Connects one task to its networks, while its process waits.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "supervisor/task_folder.h"
#include "swarm/function.h"
#include "swarm/task_networks.h"

namespace swarm::supervisor {

// Writes a world-readable file in place, so that a task that has mounted the file sees the new
// text.
Status WriteForAll(const std::string& path, const std::string& text);

// Fails if `networks` cannot provide one of the task's networks. The predefined network `bridge`
// counts as provided, because every task gets outbound access.
Status CheckAllCarried(const TaskNetworks& networks, const pb::Task& task);

// Threading: one user at a time.
class TaskNetwork {
 public:
  // `networks` may be null for a task with the network mode none, which is connected to nothing.
  TaskNetwork(TaskNetworks* networks, std::shared_ptr<const pb::Task> task);

  // Returns whether this object has connected the task. After a restart of the node, the task is
  // connected again.
  bool connected() const { return task_ == nullptr; }
  // Returns the ports as they are published.
  const std::optional<pb::PortStatus>& ports() const { return ports_; }

  // Runs CheckAllCarried. Call it only before the task is connected.
  Status Check() const {
    return on_cluster_network_ ? CheckAllCarried(*networks_, *task_) : Status::Ok();
  }
  // Connects the network namespace of the process `pid`. Pass the result that `done` gets to Take.
  void Connect(std::int32_t pid, Function<void(Result<ConnectedTask>)> done) const;
  // Applies the result of Connect, and releases the command if it is waiting.
  Status Take(const Result<ConnectedTask>& connected, const TaskFolder& folder);
  // Removes the task from service discovery.
  void Withdraw() const {
    if (on_cluster_network_) networks_->Withdraw(task_id_, [] {});
  }
  // Call it when the task has exited. Disconnects the task if it is on no cluster network. Tasks on
  // cluster networks are disconnected by the agent.
  void End() const {
    if (networks_ != nullptr && !on_cluster_network_) networks_->Disconnect(task_id_, [] {});
  }

 private:
  TaskNetworks* const networks_;  // null for the network mode none
  const std::string task_id_;
  const bool
      on_cluster_network_;  // if false, the task has only outbound access and host-mode ports
  std::shared_ptr<const pb::Task> task_;  // null once the task is connected
  std::optional<pb::PortStatus> ports_;
};

}  // namespace swarm::supervisor
