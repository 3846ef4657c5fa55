// The store's metrics: the numbers of objects by state, and the latency and backlog of writes.
#pragma once

#include <array>
#include <cstddef>
#include <memory>
#include <vector>

#include "root.h"
#include "swarm/metrics.h"
#include "swarm/store.h"

namespace swarm::store {

// Updates the metrics from commits, so the cost does not depend on the size of the store.
// Threading: [loop].
class Numbers {
 public:
  explicit Numbers(Metrics& metrics);

  // Counts commits that have become visible.
  void Count(const Root& root, const std::vector<CommitPtr>& commits);
  // `took` is the time from the proposal of a change until its commit.
  void OnCommitted(Duration took) { latency_->Observe(took); }
  void SetQueue(std::size_t waiting, std::size_t under_way) {
    waiting_->Set(static_cast<double>(waiting));
    under_way_->Set(static_cast<double>(under_way));
  }

 private:
  // Every value of pb::TaskState is a multiple of this.
  static constexpr std::size_t kStateStep = 32;
  static constexpr std::size_t kTaskStates = pb::TaskState_MAX / kStateStep + 1;

  void CountTask(pb::TaskState state, double by);
  void CountNode(const pb::Node& node, double by);

  std::array<std::shared_ptr<Gauge>, kTaskStates> tasks_;  // null where no state has the number
  std::array<std::shared_ptr<Gauge>, pb::NodeStatus::State_MAX + 1> nodes_;
  std::array<std::shared_ptr<Gauge>, kTableCount> totals_;  // null for tables without a metric
  std::shared_ptr<Counter> commits_;
  std::shared_ptr<Histogram> latency_;
  std::shared_ptr<Gauge> waiting_;
  std::shared_ptr<Gauge> under_way_;
};

}  // namespace swarm::store
