// Applies placement affinities: a plugin, such as local-volumes, ties a task to certain nodes.
#include <chrono>
#include <utility>

#include "scheduler.h"

namespace swarm::scheduler {

constraint::Affinity Scheduler::AffinityOf(const Task& task) {
  constexpr Duration kPendingPoll = std::chrono::milliseconds(10);
  constexpr Duration kExpiryPoll = std::chrono::seconds(1);
  constraint::Affinity out = affinity_.AffinityOf(task, *context_.Read());
  std::unique_ptr<Timer>& timer = out.pending ? pending_timer_ : expiry_timer_;
  if ((out.pending || out.expires) && !timer) {
    timer = context_.loop().After(out.pending ? kPendingPoll : kExpiryPoll, [this, &timer] {
      const auto ended = std::exchange(timer, nullptr);
      ReviewAffinitiesLater();
    });
  }
  return out;
}

std::vector<NodeState*> Scheduler::NodesOf(const constraint::Affinity& affinity) const {
  std::vector<NodeState*> out;
  for (const std::string& id : affinity.nodes) {
    if (NodeState* node = nodes_.Find(id)) out.push_back(node);
  }
  return out;
}

// Returns whether the node refuses the task only temporarily, so that the task should wait for it.
// Otherwise a task would go elsewhere just because its predecessor still holds a port or
// reservation, or because the node has not yet reconnected to a new leader.
bool Scheduler::MayFitSoon(const NodeState& node, const Pipeline& pipeline) const {
  const Filter filter = pipeline.Judge(node).filter;
  // A node with a full disk still has the data, and elsewhere the task would start without it.
  if (filter == Filter::kDisk) return true;
  if (filter == Filter::kResources || filter == Filter::kHostPort) {
    return stopping_.contains(node.node().id());
  }
  return filter == Filter::kReady && node.node().status().state() != pb::NodeStatus::DOWN &&
         node.node().spec().availability() == pb::NodeSpec::ACTIVE;
}

void Scheduler::ReviewAffinitiesLater() {
  // The more tasks wait, the less often they are reviewed, so that others are placed meanwhile.
  constexpr Duration kPausePerReview = std::chrono::microseconds(200);
  const std::size_t count = waiting_.CountWithAffinity() + refused_.size();
  if (review_timer_ || count == 0) return;
  review_timer_ = context_.loop().After(kPausePerReview * static_cast<std::int64_t>(count), [this] {
    const auto ended = std::exchange(review_timer_, nullptr);
    for (const TaskPtr& task : waiting_.TasksWithAffinity()) Wait(task);
    for (const auto& [id, task] : std::exchange(refused_, {})) Wait(task);
    Arm();
  });
}

}  // namespace swarm::scheduler
