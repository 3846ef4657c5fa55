// Counts the running tasks of each service and on each node. The counts follow the store's events,
// so that no query has to scan tasks.
#pragma once

#include <cstdint>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "swarm/store.h"

namespace swarm::task_counts {

// A task keeps its last state while its node is down or removed, but is not counted then. Neither
// is a task without a service, which only holds an address for a standalone container.
// Threading: one user at a time.
class RunningTasks {
 public:
  RunningTasks() = default;
  RunningTasks(const RunningTasks&) = delete;
  RunningTasks& operator=(const RunningTasks&) = delete;

  // Resets the counts, and counts the tasks in `view`.
  void Begin(const View& view);
  // Call this for every task and node event after Begin. A task's update needs its old_task.
  void Apply(const Event& event);

  std::uint64_t OfService(const std::string& id) const;
  std::uint64_t OnNode(const std::string& id) const;
  // These two functions also count tasks on nodes that are down.
  std::uint64_t OfServiceOnNode(const std::string& service_id, const std::string& node_id) const;
  bool SharesANode(const std::string& service_id) const;
  bool IsUp(const std::string& node_id) const;

 private:
  struct ServiceCounts {
    std::int64_t anywhere = 0;
    std::int64_t on_nodes_up = 0;
    std::int64_t nodes = 0;
  };
  struct NodeCounts {
    bool up = false;
    std::int64_t tasks = 0;
    // The number of running tasks of each service on this node, sorted by the pointer.
    std::vector<std::pair<ServiceCounts*, std::int64_t>> services;
  };

  void Count(const Task& task, std::int64_t change);
  void SetNodeUp(const std::string& node_id, bool up);

  std::unordered_map<std::string, ServiceCounts> services_;
  std::unordered_map<std::string, NodeCounts> nodes_;
};

}  // namespace swarm::task_counts
