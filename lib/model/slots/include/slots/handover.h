// In an update or a drain, a slot has two tasks for a while: the *predecessor* serves until its
// *successor* can start. The orchestrator and the scheduler coordinate this handover through the
// store.
// Threading: [any]; pure functions.
#pragma once

#include "conditions/task_notes.h"
#include "model/service.h"
#include "slots/standbys.h"
#include "swarm/store.h"
#include "swarm/task.h"

namespace swarm::slots {

// Returns the slot's other task that has a node and the desired state RUNNING, or null. Tasks of
// jobs have no predecessor, and standbys (see standbys.h) take no part in handovers.
inline TaskPtr PredecessorOf(const Task& next, const Reader& store) {
  if (model::Of(next).IsJob() || IsStandby(next) || next.service_id.empty() ||
      (next.slot == 0 && next.node_id.empty()))
    return nullptr;
  TaskPtr found;
  const By by = next.slot != 0 ? By::Slot(next.service_id, next.slot) : By::Node(next.node_id);
  (void)store.FindTasks(by, [&](const TaskPtr& task) {
    const pb::TaskState state = task->status.state;
    if (task->service_id == next.service_id && task->id != next.id && !IsStandby(*task) &&
        task->desired_state == pb::RUNNING && state >= pb::ASSIGNED && state <= pb::RUNNING &&
        (!found || found->status.state < state)) {
      found = task;
    }
    return true;
  });
  return found;
}

// Whether `next` cannot start while `old` runs, whatever the update order is.
inline bool NeedsEndOf(const Task& next, const Task& old) {
  return conditions::NoteOf(next, conditions::SlotNote::kNeedsEndOf) == old.id;
}

// Whether the update order, or during a rollback the rollback order, is start-first.
inline bool StartsFirst(const pb::Service& service) {
  const auto state = service.update_status().state();
  const bool back =
      state == pb::UpdateStatus::ROLLBACK_STARTED || state == pb::UpdateStatus::ROLLBACK_PAUSED;
  return (back ? service.spec().rollback() : service.spec().update()).order() ==
         pb::UpdateConfig::START_FIRST;
}

// Whether the drained node's tasks stop without waiting for their successors.
inline bool IsDrainForced(const pb::Node& node) {
  return option::kDrain.In(node.spec().annotations()) == option::Drain::kForce;
}

}  // namespace swarm::slots
