// Task counts for all services and nodes. They are computed once and then updated from events,
// because a manager may have a million tasks.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "swarm/store.h"
#include "task_counts/running_tasks.h"

namespace swarm::task_counts {

// Whether the task has not ended, and has not been told to stop.
inline bool IsLive(const Task& task) {
  return task.desired_state <= pb::COMPLETE && !IsTerminal(task.status.state);
}
inline bool IsWaiting(const Task& task) { return IsLive(task) && task.status.state < pb::RUNNING; }
// Returns the task's job iteration, or nothing if the task does not belong to a job.
std::optional<std::uint64_t> IterationOf(const Task& task);

// Orders tasks by the time of their last status.
struct NewestFirst {
  using is_transparent = void;  // NOLINT(readability-identifier-naming)
  bool operator()(const TaskPtr& a, const TaskPtr& b) const;
  bool operator()(const TaskPtr& task, const TaskTime& time) const;
};

// Counts as in SwarmKit's ListServiceStatuses: a task counts as running even if its node is down.
struct StatusCounts {
  std::uint64_t running = 0;
  std::uint64_t completed = 0;
  std::uint64_t wanted = 0;  // tasks that should run, or should complete and have not yet

  friend bool operator==(const StatusCounts&, const StatusCounts&) = default;
};

// The protocol's states are multiples of this number.
inline constexpr int kTaskStateStep = 32;
using CountsByState = std::array<std::uint64_t, (pb::TaskState_MAX / kTaskStateStep) + 1>;

struct ServiceTasks {
  // The live tasks that run with one version of the service's definition.
  struct Definition {
    std::uint64_t running = 0;
    TaskPtr example;
  };

  // Returns the counts of this iteration of a job, or of all tasks if `iteration` is empty.
  StatusCounts Statuses(std::optional<std::uint64_t> iteration) const;

  std::uint64_t all = 0;
  std::uint64_t live = 0;
  std::uint64_t waiting = 0;
  // The number of live tasks on each node, counting only tasks without a slot, such as those of a
  // global service. During an update, a node has two such tasks for a while.
  std::map<std::string, std::uint64_t> live_by_node;
  CountsByState states = {};
  std::map<std::optional<std::uint64_t>, StatusCounts> iterations;
  std::map<std::uint64_t, Definition> definitions;
  // For a service that is not a job: how many tasks have completed, by slot or node.
  std::map<std::pair<std::uint64_t, std::string>, std::uint64_t> completed_slots;
  std::set<TaskPtr, NewestFirst> failed;
  // Tasks that were shut down without failing, if their restart policy never restarts them or
  // limits the attempts. Omits the tasks of jobs.
  std::set<TaskPtr, NewestFirst> stopped;
  // Pending tasks for which the scheduler has said why it finds no node.
  std::set<TaskPtr, NewestFirst> unplaced;
  // Tasks that are alive but not ready. See conditions::IsUnready.
  std::set<TaskPtr, NewestFirst> unready;
  std::uint64_t awaiting_port = 0;
};

// Threading: one user at a time.
class Tally {
 public:
  // Resets the counts, and counts the tasks in `view`.
  void Begin(const View& view);
  // Call this for every task and node event after Begin. A task's update needs its old_task.
  void Apply(const Event& event);

  const ServiceTasks& OfService(const std::string& id) const;
  // Returns the IDs of the services that have tasks, unsorted. Some services may have been removed.
  std::vector<std::string> Services() const;
  const RunningTasks& running() const { return running_; }
  std::uint64_t WaitingOnNode(const std::string& id) const;
  // Returns tasks whose container ID has this prefix. Omits tasks whose container is named after
  // the task's ID, because the store can find those.
  std::vector<TaskPtr> WithContainer(std::string_view id_prefix, std::size_t most) const;

 private:
  struct ByContainer {
    using is_transparent = void;  // NOLINT(readability-identifier-naming)
    bool operator()(const TaskPtr& a, const TaskPtr& b) const;
    bool operator()(const TaskPtr& task, std::string_view id) const;
  };

  // Adds the task to the counts, or subtracts it.
  void Count(const TaskPtr& task, bool add);

  std::unordered_map<std::string, ServiceTasks> services_;
  // The number of waiting tasks, by node ID.
  std::unordered_map<std::string, std::uint64_t> waiting_;
  RunningTasks running_;
  std::set<TaskPtr, ByContainer> containers_;
  ServiceTasks none_;
};

}  // namespace swarm::task_counts
