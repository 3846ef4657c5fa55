#include "handovers.h"

#include <chrono>
#include <utility>

#include "model/namespaces.h"
#include "model/service.h"
#include "slots/handover.h"
#include "succession.h"

namespace swarm::orchestrator {
namespace {

constexpr Duration kPauseAfterRefusal = std::chrono::seconds(1);

enum class HandoverStep : unsigned char {
  kWait,
  kStartNext,
  kStopOld,
  kDropNext,  // the old task is up to date, or the successor is not
  kOver,
};

bool IsOnDrainedNode(const Task& task, const Reader& reader) {
  const NodePtr node = reader.Get<pb::Node>(task.node_id);
  return node && node->spec().availability() == pb::NodeSpec::DRAIN;
}

// Whether the node still has the label of a forced drain, although it is no longer drained.
bool HasStaleForceLabel(const pb::Node& node) {
  return slots::IsDrainForced(node) && node.spec().availability() != pb::NodeSpec::DRAIN;
}

// Whether the scheduler may find that two tasks of the service cannot run side by side.
bool MayCompete(const model::Service& service) {
  const pb::Resources& reserved = service.task().resources().reservations();
  return reserved.nano_cpus() > 0 || reserved.memory_bytes() > 0 || !reserved.generic().empty() ||
         service.task().placement().max_replicas() > 0 || service.HasHostPort() ||
         service.HasMount(model::Mount::Kind::kCluster);
}

// Whether a replica of the service serves on a node where it can stay.
bool ServesElsewhere(const std::string& service_id, const Reader& reader) {
  bool found = false;
  (void)reader.FindTasks(By::Service(service_id), [&](const TaskPtr& task) {
    found = task->desired_state == pb::RUNNING && Serves(*task) && !IsLost(*task, reader);
    return !found;
  });
  return found;
}

// Whether `old`, on a drained node, serves until `next` runs, although the service's update order
// is not start-first.
bool MovesFirst(const pb::Service& service, const Task& next, const Task& old,
                const Reader& reader) {
  if (!model::AllowsOverlap(model::Of(old))) return false;
  const bool is_up_to_date = IsUpToDate(service, old, reader);
  if (is_up_to_date && model::Of(service).MovesWithoutGap()) return true;
  // During a paused update, the successor keeps the earlier version.
  const bool only_moves = is_up_to_date || next.spec_version == old.spec_version;
  return only_moves && next.status.state >= pb::ASSIGNED &&
         model::Service(service.spec(), *old.spec).KeepsLastReplica() &&
         !ServesElsewhere(service.id(), reader);
}

// `old` is the predecessor of `next`. Either may be null.
HandoverStep NextHandoverStep(const TaskPtr& next, const TaskPtr& old, const Reader& reader) {
  using enum HandoverStep;
  const ServicePtr service = next ? reader.Get<pb::Service>(next->service_id) : nullptr;
  if (!service || !old || !IsWanted(*next)) return kOver;
  const pb::TaskState state = next->status.state;
  const bool held = next->desired_state == pb::READY;
  const bool drain = IsOnDrainedNode(*old, reader);
  if (!drain) {
    // The successor has been started, so the updater takes over: it stops the old task once the
    // successor runs.
    if (!held) return kOver;
    if (IsUpToDate(*service, *old, reader) || !IsUpToDate(*service, *next, reader))
      return kDropNext;
  }
  // The restart supervisor creates another successor.
  if (IsTerminal(state)) return kWait;
  if (state < pb::RUNNING && IsLost(*next, reader)) return kWait;

  const bool overlaps =
      (slots::StartsFirst(*service) || (drain && MovesFirst(*service, *next, *old, reader))) &&
      !slots::NeedsEndOf(*next, *old);
  if (state < pb::ASSIGNED && !next->status.err.empty()) {
    // If a network has no free address, the successor can only proceed once the old task frees its
    // address.
    const bool lacks_address =
        state == pb::NEW && !overlaps && old->extras && !old->extras->networks.empty();
    if (lacks_address || slots::NeedsEndOf(*next, *old)) return kStopOld;
  }
  if (!held) return state == pb::RUNNING ? kStopOld : kWait;
  if (!overlaps) return state >= pb::READY ? kStopOld : kWait;
  const bool decided = state >= pb::ASSIGNED || (!drain && !MayCompete(model::Of(*service)));
  return decided ? kStartNext : kWait;
}

Status TakeHandoverStep(Transaction& tx, const std::string& next_id) {
  const TaskPtr next = tx.GetTask(next_id);
  const TaskPtr old = next ? HolderOfSlot(*next, tx) : nullptr;
  switch (NextHandoverStep(next, old, tx)) {
    case HandoverStep::kStartNext:
      return RaiseDesired(tx, next_id, pb::RUNNING);
    case HandoverStep::kStopOld:
      return RaiseDesired(tx, old->id, pb::SHUTDOWN);
    case HandoverStep::kDropNext:
      return RaiseDesired(tx, next_id, pb::SHUTDOWN);
    case HandoverStep::kWait:
    case HandoverStep::kOver:
      break;
  }
  return Status::Ok();
}

}  // namespace

bool IsDraining(const Task& task, const Reader& reader) {
  if (task.slot == 0 || IsOfJob(task) || task.desired_state != pb::RUNNING ||
      task.status.state != pb::RUNNING) {
    return false;
  }
  const NodePtr node = reader.Get<pb::Node>(task.node_id);
  return node && node->spec().availability() == pb::NodeSpec::DRAIN &&
         node->status().state() != pb::NodeStatus::DOWN && !slots::IsDrainForced(*node);
}

void Handovers::Follow(const std::string& next_id, const TaskPtr& old) {
  Forget(next_id);
  followed_[next_id].old = old;
  for (const std::string& id : {next_id, old->id, old->node_id})
    successors_by_object_[id].insert(next_id);
  Review(next_id);
}

void Handovers::Forget(const std::string& next_id) {
  const auto followed = followed_.extract(next_id);
  if (followed.empty()) return;
  const Task& old = *followed.mapped().old;
  for (const std::string& id : {next_id, old.id, old.node_id}) {
    successors_by_object_[id].erase(next_id);
    if (successors_by_object_[id].empty()) successors_by_object_.erase(id);
  }
}

void Handovers::OnNode(const pb::Node& node) {
  ReviewAll(node.id());
  if (!HasStaleForceLabel(node)) return;
  // Remove the label of the forced drain, which a client may have left behind, so that the next
  // drain waits for successors again.
  context_.Update(
      [id = node.id()](Transaction& tx) {
        const NodePtr current = tx.Get<pb::Node>(id);
        if (!current || !HasStaleForceLabel(*current)) return Status::Ok();
        auto changed = std::make_shared<pb::Node>(*current);
        option::kDrain.Erase(changed->mutable_spec()->mutable_annotations()->mutable_labels());
        return tx.Update(std::move(changed));
      },
      // If the write fails, the node's next change retries it.
      [](const Status&) {});
}

void Handovers::ReviewAll(const std::string& object_id) {
  const auto found = successors_by_object_.find(object_id);
  if (found == successors_by_object_.end()) return;
  const std::set<std::string> ids = found->second;
  for (const std::string& id : ids) Review(id);
}

void Handovers::Review(const std::string& next_id) {
  const auto found = followed_.find(next_id);
  if (found == followed_.end()) return;
  const ViewPtr view = context_.Read();
  const TaskPtr last = found->second.old;
  const TaskPtr next = view->GetTask(next_id);
  const TaskPtr old = next ? HolderOfSlot(*next, *view) : nullptr;
  if (old && old->id != last->id) return Follow(next_id, old);
  const bool drain = found->second.drain |= IsOnDrainedNode(*last, *view);
  const HandoverStep step = NextHandoverStep(next, old, *view);
  if (step == HandoverStep::kWait) return;
  if (step != HandoverStep::kOver) return Write(*next);

  Forget(next_id);
  if (!next || !IsWanted(*next)) {
    const TaskPtr left = view->GetTask(last->id);
    if (left && IsDraining(*left, *view)) callbacks_.replace(*left);
  } else if (next->desired_state == pb::READY) {
    callbacks_.start_after(*next, last);
  } else if (old && drain) {
    callbacks_.reconcile(next->service_id);
  }
}

// Writes the next step of the handover to `next`. The transaction decides the step anew, and the
// commit's events trigger the next review.
void Handovers::Write(const Task& next) {
  writes_.Batch(
      next.service_id, 1,
      [id = next.id](Transaction& tx) -> Result<bool> {
        SWARM_RETURN_IF_ERROR(TakeHandoverStep(tx, id));
        return false;
      },
      [this, id = next.id](const Status& status) {
        const auto found = followed_.find(id);
        if (status.ok() || found == followed_.end()) return;
        context_.logger().Warn("cannot store a task handover",
                               {{"task.id", id}, {"error", status.ToString()}});
        found->second.retry = context_.loop().After(kPauseAfterRefusal, [this, id] {
          const auto fired = std::move(followed_.at(id).retry);
          Review(id);
        });
      });
}

}  // namespace swarm::orchestrator
