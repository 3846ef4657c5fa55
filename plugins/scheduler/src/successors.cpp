// How the scheduler places a task whose predecessor still runs (slots/handover.h).
#include <algorithm>
#include <utility>
#include <vector>

#include "conditions/task_notes.h"
#include "scheduler.h"
#include "slots/handover.h"

namespace swarm::scheduler {
namespace {

// Returns the task's predecessor, or null. Always returns null unless the task is held (desired
// state READY), because no other task can be kept from starting beside its predecessor.
TaskPtr RunningPredecessor(const Task& task, const View& view) {
  if (task.desired_state != pb::READY) return nullptr;
  return slots::PredecessorOf(task, view);
}

bool StartsFirst(const Task& task, const View& view) {
  const auto service = view.Get<pb::Service>(task.service_id);
  return service && slots::StartsFirst(*service);
}

}  // namespace

void Scheduler::NoteSuccessors(const View& view, std::string_view message) {
  std::vector<TaskPtr> noted;
  for (const TaskPtr& task : std::exchange(held_, {})) {
    const bool is_held = task->desired_state == pb::READY;
    if (!waiting_.GroupOf(*task) || (!is_held && !StartsFirst(*task, view))) continue;
    const TaskPtr old = slots::PredecessorOf(*task, view);
    if (!old) continue;
    if (is_held) {
      successors_[task->id] = {task, old->node_id};
      noted.push_back(task);
    }
    // Mark the old task as leaving. Otherwise it would still count towards its node's load, and its
    // successor would go to the node of another replica.
    const auto [entry, added] = leaving_.try_emplace({task->service_id, task->slot}, old);
    if (added) nodes_.SetLeaving(*old, services_.Of(old->service_id), true);
  }
  for (const TaskPtr& task : noted) KeepApart(task, view, message);
}

void Scheduler::KeepApart(const TaskPtr& task, const View& view, std::string_view message) {
  const Group* group = waiting_.GroupOf(*task);
  const auto service = view.Get<pb::Service>(task->service_id);
  if (group == nullptr || !group->affinity.empty() || !service ||
      !task->spec->resources().has_reservations() || !strategy_.SpreadsServices())
    return;
  // A user who has chosen start-first wants the capacity of all replicas throughout.
  if (slots::StartsFirst(*service) && !model::Of(*service).Value(option::kStopFirstWithData))
    return;
  const ServiceNumber number = services_.Of(task->service_id);
  const Pipeline pipeline(task, number, surroundings(group->affinity.reserved));
  const NodeState* own = nodes_.Find(successors_.at(task->id).old_node_id);
  if (own == nullptr || own->ActiveOf(number) > 0 || pipeline.Check(*own)) return;
  bool fits_elsewhere = false;
  for (const NodeState* node : nodes_.All()) {
    if (!pipeline.Check(*node)) continue;
    if (node->ActiveOf(number) == 0) return;
    fits_elsewhere = true;
  }
  const TaskPtr old = fits_elsewhere ? LenderOf(*task, pipeline, view) : nullptr;
  if (!old) return;
  AssignInPlaceOf(old, task, pipeline, message);
  waiting_.Remove(*task);
}

void Scheduler::EndLeaving(const Task& of_slot) {
  if (leaving_.empty()) return;
  const auto entry = leaving_.extract({of_slot.service_id, of_slot.slot});
  if (entry) nodes_.SetLeaving(*entry.mapped(), services_.Of(of_slot.service_id), false);
}

void Scheduler::Without(const TaskPtr& task, Function<void()> look) {
  nodes_.Without(task, services_.Of(task->service_id),
                 [&] { volumes_.Without(*task, std::move(look)); });
}

TaskPtr Scheduler::LenderOf(const Task& task, const Pipeline& pipeline, const View& view) {
  const TaskPtr old = RunningPredecessor(task, view);
  const NodeState* node = old ? nodes_.Find(old->node_id) : nullptr;
  if (!node) return nullptr;
  bool fits = false;
  Without(old, [&] { fits = pipeline.Check(*node); });
  return fits ? old : nullptr;
}

void Scheduler::AssignInPlaceOf(const TaskPtr& old, const TaskPtr& task, const Pipeline& pipeline,
                                std::string_view message) {
  auto next = std::make_shared<Task>(*task);
  conditions::Set(conditions::SlotNote::kNeedsEndOf, old->id, next.get());
  Without(old, [&] { Assign(next, *nodes_.Find(old->node_id), pipeline, message); });
}

bool Scheduler::WaitsForEndOf(const TaskPtr& old, const Group& group) {
  const NodeState* own = nodes_.Find(old->node_id);
  const constraint::Affinity& tie = group.affinity;
  if (own && own->node().spec().availability() == pb::NodeSpec::DRAIN && tie.required &&
      (tie.nodes.empty() || tie.Has(old->node_id))) {
    return true;
  }
  if (!old->extras || old->extras->volumes.empty()) return false;
  bool fits = false;
  Without(old, [&] {
    fits = std::ranges::any_of(
        tie.required ? NodesOf(tie) : nodes_.All(),
        [&group](const NodeState* node) { return group.stuck->pipeline.Check(*node); });
  });
  return fits;
}

void Scheduler::PlaceSuccessors(const View& view, const News& news, std::string_view message) {
  if (successors_.empty()) return;
  std::set<std::string_view> changed;
  for (const NodeTable::Changed& node : news.nodes) changed.insert(node.id);
  const bool all = news.volumes || news.plugins || news.rules;
  for (auto entry = successors_.begin(); entry != successors_.end();) {
    Successor& successor = entry->second;
    Group* group = waiting_.GroupOf(*successor.task);
    if (!group) {
      entry = successors_.erase(entry);
      continue;
    }
    ++entry;
    if (!group->stuck) {
      successor.tried = false;
      continue;
    }
    // With a cluster volume, retry after a change of any node, because the volume may now be able
    // to move there.
    const bool moves = !changed.empty() && !group->stuck->pipeline.cluster_mounts().empty();
    if (!successor.tried || all || moves || changed.contains(successor.old_node_id)) {
      successor.tried = PlaceSuccessor(successor.task, *group, view, message);
    }
  }
  // Drop the explanations of tasks just placed: the orchestrator would take them as final.
  std::erase_if(decisions_, [this](const Decision& decision) {
    return decision.kind == Decision::Kind::kExplain && assigning_.contains(decision.task->id);
  });
}

bool Scheduler::PlaceSuccessor(const TaskPtr& task, Group& group, const View& view,
                               std::string_view message) {
  const TaskPtr old = RunningPredecessor(*task, view);
  if (!old) return true;
  const Pipeline& pipeline = group.stuck->pipeline;
  // With start-first, a short wait for resources is better than downtime.
  if (StartsFirst(*task, view) &&
      std::ranges::any_of(group.stuck->confined ? NodesOf(group.affinity) : nodes_.All(),
                          [&](const NodeState* node) {
                            return node->restriction().refusal.empty() &&
                                   MayFitSoon(*node, pipeline);
                          })) {
    return false;
  }
  const bool allowed = !group.stuck->confined || group.affinity.Has(old->node_id);
  if (allowed && LenderOf(*task, pipeline, view)) {
    AssignInPlaceOf(old, task, pipeline, message);
    decisions_.back().preferred = group.affinity.nodes;
    waiting_.Remove(*task);
  } else if (WaitsForEndOf(old, group)) {
    decisions_.push_back({.kind = Decision::Kind::kNeedsEnd, .task = task, .text = old->id});
  }
  return true;
}

}  // namespace swarm::scheduler
