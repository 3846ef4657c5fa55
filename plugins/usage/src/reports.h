// The newest report of each node, and the history of services and nodes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "figures.h"
#include "swarm/store.h"
#include "swarmd/v1/usage.pb.h"

namespace swarm::usage {

namespace api = ::swarmd::v1;

struct TaskReport {
  TaskPtr task;  // as it was when the report came
  Figures figures;
  std::uint64_t cpu_nanos = 0;
  std::uint64_t processes = 0;
  std::optional<std::uint64_t> network_received_bytes;
  std::optional<std::uint64_t> network_sent_bytes;
  std::optional<std::uint64_t> disk_read_bytes;
  std::optional<std::uint64_t> disk_written_bytes;
};

struct NodeReport {
  // Null if the task is not measured.
  const TaskReport* Find(const std::string& task_id) const;
  Figures SumOfTasks() const;

  SteadyTime time;
  WallTime wall_time;
  Figures machine;
  std::vector<TaskReport> tasks;  // sorted by ID
};

// Its memory is bounded by the store: one entry for each node and running task, and a History for
// each node and for at most kMostServiceHistories services.
// Threading: one user at a time.
class Reports {
 public:
  static constexpr std::size_t kMostServiceHistories = 20'000;

  // Replaces the node's report. Tasks that the store does not have running there are left out.
  void Take(const View& view, const std::string& node_id, const api::UsageReport& report,
            SteadyTime now, WallTime wall_now);
  // Drops the reports of nodes that are silent for too long. Nodes without tasks report less often.
  void DropStale(SteadyTime now, Duration max_age, Duration max_idle_age);
  // Adds the present figures to all histories, and drops those of objects that are gone.
  void ExtendHistories(const View& view, WallTime now);

  // Each is null if there is none.
  const NodeReport* OfNode(const std::string& node_id) const;
  const History* HistoryOfNode(const std::string& node_id) const;
  const History* HistoryOfService(const std::string& service_id) const;

  const std::unordered_map<std::string, NodeReport>& nodes() const { return nodes_; }
  std::size_t task_count() const;
  WallTime history_end() const { return history_end_; }

 private:
  std::unordered_map<std::string, NodeReport> nodes_;
  std::unordered_map<std::string, History> node_histories_;
  std::unordered_map<std::string, History> service_histories_;
  WallTime history_end_;
};

}  // namespace swarm::usage
