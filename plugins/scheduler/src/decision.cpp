#include "decision.h"

#include <memory>
#include <utility>

#include "conditions/task_notes.h"
#include "constraint/nodes.h"
#include "slots/awaited_ports.h"
#include "volumes.h"

namespace swarm::scheduler {
namespace {

// Whether what was decided for one state of a node also holds for the other.
bool SameForTasks(const pb::Node& a, const pb::Node& b) {
  return a.meta().version().index() == b.meta().version().index() ||
         (a.status().state() == b.status().state() && constraint::SamePlace(a, b));
}

const std::vector<pb::VolumeAttachment>& VolumesOf(const Task& task) {
  static const std::vector<pb::VolumeAttachment> kNone;
  return task.extras ? task.extras->volumes : kNone;
}

// An earlier task of the same round may have tied this one.
bool Agrees(const Decision& decision, const constraint::Affinity& now) {
  if (now.pending) return false;
  if (now.Has(decision.counted->node_id)) return true;
  if (std::ranges::binary_search(now.reserved, decision.counted->node_id)) return false;
  return !now.required && (!decision.task->node_id.empty() || now.nodes == decision.preferred);
}

}  // namespace

Status Apply(Transaction& tx, Decision& decision, TaskTime now,
             const constraint::PlacementAffinity* affinity) {
  decision.written = false;
  const TaskPtr task = tx.GetTask(decision.task->id);
  if (!task || task->status.state != pb::PENDING || task->node_id != decision.task->node_id) {
    return Status::Ok();
  }
  auto changed = std::make_shared<Task>(*task);
  changed->status.timestamp = now;
  switch (decision.kind) {
    case Decision::Kind::kAssign: {
      const auto node = tx.Get<pb::Node>(decision.counted->node_id);
      // A node that has changed since may not take it any more: it is decided on anew.
      if (!node || !SameForTasks(*node, *decision.node)) return Status::Ok();
      if (task->desired_state > pb::COMPLETE) return Status::Ok();
      if (affinity && !Agrees(decision, affinity->AffinityOf(*task, tx))) return Status::Ok();
      for (const pb::VolumeAttachment& volume : VolumesOf(*decision.counted)) {
        if (!MayPublish(tx, volume.id(), node->id())) return Status::Ok();
      }
      for (const pb::VolumeAttachment& volume : VolumesOf(*decision.counted)) {
        SWARM_RETURN_IF_ERROR(Publish(tx, volume.id(), node->id()));
      }
      changed->node_id = decision.counted->node_id;
      changed->extras = decision.counted->extras;
      changed->status = {};
      changed->status.state = pb::ASSIGNED;
      changed->status.timestamp = now;
      changed->status.message = decision.text;
      slots::NoteAwaitedPorts(tx, changed.get());
      if (affinity) SWARM_RETURN_IF_ERROR(affinity->OnAssigned(*changed, tx));
      break;
    }
    case Decision::Kind::kExplain:
      if (task->status.err == decision.text) return Status::Ok();
      changed->status.err = decision.text;
      break;
    case Decision::Kind::kNeedsEnd:
      if (!conditions::NoteOf(*task, conditions::SlotNote::kNeedsEndOf).empty())
        return Status::Ok();
      conditions::Set(conditions::SlotNote::kNeedsEndOf, decision.text, changed.get());
      break;
    case Decision::Kind::kShutDown:
      if (task->desired_state <= pb::COMPLETE) return Status::Ok();
      changed->status.state = pb::SHUTDOWN;
      changed->status.err.clear();
      break;
  }
  SWARM_RETURN_IF_ERROR(tx.UpdateTask(std::move(changed)));
  decision.written = true;
  return Status::Ok();
}

}  // namespace swarm::scheduler
