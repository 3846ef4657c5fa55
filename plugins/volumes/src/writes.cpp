#include "writes.h"

#include <memory>
#include <utility>

#include "conditions/volume_notes.h"
#include "next_step.h"

namespace swarm::volumes {
namespace {

using Publish = pb::VolumePublishStatus;

// Applies `change` to a copy of the stored volume, and writes the copy if `change` returns true.
template <class Change>
Status Edit(Transaction& tx, const std::string& volume_id, Change change) {
  const auto stored = tx.Get<pb::Volume>(volume_id);
  if (!stored) return Status::Ok();
  auto volume = std::make_shared<pb::Volume>(*stored);
  if (!change(*volume)) return Status::Ok();
  return tx.Update(std::move(volume));
}

// Like Edit, for the volume's status on one node. Does nothing unless the state is still
// `expected`.
template <class Change>
Status EditOn(Transaction& tx, const std::string& volume_id, const std::string& node_id,
              Publish::State expected, Change change) {
  return Edit(tx, volume_id, [&](pb::Volume& volume) {
    for (Publish& status : *volume.mutable_publish_status()) {
      if (status.node_id() != node_id || status.state() != expected) continue;
      change(status);
      return true;
    }
    return false;
  });
}

}  // namespace

Status WriteAdvance(Transaction& tx, const std::string& volume_id) {
  return Edit(tx, volume_id, [&tx](pb::Volume& volume) { return Advance(tx, &volume); });
}

Status WriteEviction(Transaction& tx, const std::string& volume_id, const std::string& task_id) {
  const auto volume = tx.Get<pb::Volume>(volume_id);
  if (!volume || volume->spec().availability() != pb::VolumeSpec::DRAIN) return Status::Ok();
  const TaskPtr task = tx.GetTask(task_id);
  if (!task || !NeedsEviction(*task)) return Status::Ok();
  auto ended = std::make_shared<Task>(*task);
  // Set the task's state rather than its desired state, so that the service's restart policy
  // decides what follows.
  ended->status.state = pb::REJECTED;
  ended->status.message = "task rejected by volume enforcer";
  ended->status.err = "attached to volume which is being drained";
  return tx.UpdateTask(std::move(ended));
}

Status WriteCreated(Transaction& tx, const std::string& volume_id, const pb::VolumeInfo& info) {
  return Edit(tx, volume_id, [&info](pb::Volume& volume) {
    *volume.mutable_volume_info() = info;
    return true;
  });
}

Status WriteDeleted(Transaction& tx, const std::string& volume_id) {
  const auto volume = tx.Get<pb::Volume>(volume_id);
  if (!volume || !volume->pending_delete()) return Status::Ok();
  return tx.Remove<pb::Volume>(volume_id);
}

Status WriteNodeId(Transaction& tx, const std::string& volume_id, const std::string& node_id,
                   const std::string& csi_node_id) {
  return Edit(tx, volume_id, [&](pb::Volume& volume) {
    for (Publish& status : *volume.mutable_publish_status()) {
      if (status.node_id() != node_id) continue;
      conditions::SetCsiNodeId(csi_node_id, status.mutable_publish_context());
    }
    return true;
  });
}

Status WriteAttached(Transaction& tx, const std::string& volume_id, const std::string& node_id,
                     const Context& context) {
  return EditOn(tx, volume_id, node_id, Publish::PENDING_PUBLISH, [&context](Publish& status) {
    status.set_state(Publish::PUBLISHED);
    *status.mutable_publish_context() = context;
    status.clear_message();
  });
}

Status WriteDetached(Transaction& tx, const std::string& volume_id, const std::string& node_id) {
  if (IsUsed(tx, volume_id, node_id)) {
    return EditOn(tx, volume_id, node_id, Publish::PENDING_UNPUBLISH, [&node_id](Publish& status) {
      status.Clear();
      status.set_node_id(node_id);
    });
  }
  return Edit(tx, volume_id, [&node_id](pb::Volume& volume) {
    auto& all = *volume.mutable_publish_status();
    for (int i = 0; i < all.size(); ++i) {
      const bool left = all[i].node_id() == node_id && all[i].state() == Publish::PENDING_UNPUBLISH;
      if (!left) continue;
      all.DeleteSubrange(i, 1);
      return true;
    }
    return false;
  });
}

Status WriteMessage(Transaction& tx, const std::string& volume_id, const std::string& node_id,
                    const std::string& message) {
  return Edit(tx, volume_id, [&](pb::Volume& volume) {
    for (Publish& status : *volume.mutable_publish_status()) {
      if (status.node_id() != node_id || status.message() == message) continue;
      status.set_message(message);
      return true;
    }
    return false;
  });
}

}  // namespace swarm::volumes
