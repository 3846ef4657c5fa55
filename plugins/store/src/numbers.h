// What operators watch: how many objects there are, in which states, and how changes fare.
#pragma once

#include <array>
#include <cstddef>
#include <memory>
#include <vector>

#include "root.h"
#include "swarm/metrics.h"
#include "swarm/store.h"

namespace swarm::store {

// Counts what changes, so its cost does not depend on how much there is. Threading: [loop].
class Numbers {
 public:
  explicit Numbers(Metrics& metrics);

  // What became visible.
  void Count(const Root& root, const std::vector<CommitPtr>& commits);
  // From the proposal of a change until it is committed.
  void OnCommitted(Duration took) { latency_->Observe(took); }
  void SetQueue(std::size_t waiting, std::size_t under_way) {
    waiting_->Set(static_cast<double>(waiting));
    under_way_->Set(static_cast<double>(under_way));
  }

 private:
  // All states are multiples of it.
  static constexpr std::size_t kStateStep = 32;
  static constexpr std::size_t kTaskStates = pb::TaskState_MAX / kStateStep + 1;

  void CountTask(pb::TaskState state, double by);
  void CountNode(const google::protobuf::Message& node, double by);

  std::array<std::shared_ptr<Gauge>, kTaskStates> tasks_;  // null: no such state
  std::array<std::shared_ptr<Gauge>, pb::NodeStatus::State_MAX + 1> nodes_;
  std::array<std::shared_ptr<Gauge>, kTableCount> totals_;  // null: not shown
  std::shared_ptr<Counter> commits_;
  std::shared_ptr<Histogram> latency_;
  std::shared_ptr<Gauge> waiting_;
  std::shared_ptr<Gauge> under_way_;
};

}  // namespace swarm::store
