// The newest report of each node, and the history of services and nodes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "conditions/faults.h"
#include "figures.h"
#include "swarm/store.h"
#include "swarmd/v1/usage.pb.h"
#include "task_counts/running_tasks.h"

namespace swarm::usage {

namespace api = ::swarmd::v1;

struct TaskReport {
  // The hash of the task's ID. Reports are sorted by it, so that a binary search need not
  // dereference `task` at each step.
  std::size_t id_hash = 0;
  TaskPtr task;                      // the task as it was at its first report
  FigureSum* service_sum = nullptr;  // the service's sum, which includes `figures`
  Figures figures;
  std::uint64_t cpu_nanos = 0;
  std::uint64_t processes = 0;
  std::optional<std::uint64_t> network_received_bytes;
  std::optional<std::uint64_t> network_sent_bytes;
  std::optional<std::uint64_t> disk_read_bytes;
  std::optional<std::uint64_t> disk_written_bytes;
};

// The total of a set of tasks. It is 0 if no task runs, and unknown if no running task is measured.
struct TaskTotal {
  Figures figures;
  std::uint32_t running = 0;
  std::uint32_t measured = 0;
};

struct NodeReport {
  // Returns null if the task is not measured.
  const TaskReport* Find(const std::string& task_id) const;

  SteadyTime time;
  WallTime wall_time;
  Figures machine;
  std::vector<TaskReport> tasks;  // sorted by hash, then by ID
  FigureSum sum;                  // of `tasks`
  std::optional<api::DiskSpace> disk;
  conditions::Messages reported_conditions;
};

// Memory use is bounded by the store: one entry per node and per running task, and a History for
// each node and for at most kMostServiceHistories services.
// Threading: one user at a time.
class Reports {
 public:
  static constexpr std::size_t kMostServiceHistories = 20'000;

  // OnCommit must get the commits that follow `view`. The figures of a task that exits, or of a
  // node that goes down, are dropped at once.
  void Begin(const View& view) { running_.Begin(view); }
  void OnCommit(const Commit& commit);

  // Replaces the node's report. Ignores tasks that the store does not list as running on that node.
  void Take(const View& view, const std::string& node_id, const api::UsageReport& report,
            SteadyTime now, WallTime wall_now);
  // Drops reports that are too old. `max_idle_age` applies to nodes without tasks, which report
  // less often.
  void DropStale(SteadyTime now, Duration max_age, Duration max_idle_age);
  // Appends the current figures to all histories, and drops the histories of objects that are gone.
  void ExtendHistories(const View& view, WallTime now);

  // These use running sums, and do not iterate over tasks.
  TaskTotal TotalOfService(const std::string& service_id) const;
  TaskTotal TotalOfNode(const std::string& node_id) const;

  // Returns the node's conditions in the store, and any that the node has reported since.
  conditions::Messages ConditionsOf(const pb::Node& node) const;

  // Each returns null if there is no such report or history.
  const NodeReport* OfNode(const std::string& node_id) const;
  const History* HistoryOfNode(const std::string& node_id) const;
  const History* HistoryOfService(const std::string& service_id) const;

  const std::unordered_map<std::string, NodeReport>& nodes() const { return nodes_; }
  std::size_t task_count() const;
  WallTime history_end() const { return history_end_; }

 private:
  void DropNode(const std::string& node_id);
  void DropTask(const Task& task);
  void SubtractFromService(const TaskReport& report);

  task_counts::RunningTasks running_;
  std::unordered_map<std::string, FigureSum> services_;
  std::unordered_map<std::string, NodeReport> nodes_;
  std::unordered_map<std::string, History> node_histories_;
  std::unordered_map<std::string, History> service_histories_;
  WallTime history_end_;
};

}  // namespace swarm::usage
