#include "next_step.h"

#include <algorithm>
#include <optional>
#include <unordered_set>

#include "conditions/volume_notes.h"
#include "csi/messages.h"

namespace swarm::volumes {
namespace {

using Publish = pb::VolumePublishStatus;

template <class Match>
bool AnyTask(const Reader& reader, const std::string& volume_id, Match match) {
  bool found = false;
  // The query cannot fail, because the task table always has this index.
  (void)reader.FindTasks(By::VolumeAttachment(volume_id), [&](const TaskPtr& task) {
    found = match(*task);
    return !found;
  });
  return found;
}

std::optional<Publish::State> NextState(const Reader& reader, const Publish& status, bool used) {
  if (status.state() == Publish::PENDING_UNPUBLISH) return std::nullopt;
  const bool leaving = status.state() == Publish::PENDING_NODE_UNPUBLISH;
  if (!leaving && used) return std::nullopt;
  // The plugin may have attached the volume without a recorded answer, so detach it. The node never
  // published it, and has nothing to undo.
  if (status.state() == Publish::PENDING_PUBLISH) return Publish::PENDING_UNPUBLISH;
  if (!reader.Get<pb::Node>(status.node_id())) return Publish::PENDING_UNPUBLISH;
  return leaving ? std::nullopt : std::optional(Publish::PENDING_NODE_UNPUBLISH);
}

// Returns whether a single-node volume is still on another node. Most such storage is damaged if
// two nodes use it at once.
bool IsOnAnotherNode(const pb::Volume& volume, const std::string& node_id) {
  if (volume.spec().access_mode().scope() != pb::VolumeAccessMode::SINGLE_NODE) return false;
  const auto& all = volume.publish_status();
  return std::any_of(all.begin(), all.end(), [&node_id](const Publish& status) {
    return status.node_id() != node_id && status.state() != Publish::PENDING_PUBLISH;
  });
}

}  // namespace

std::string ReportedNodeId(const Reader& reader, const pb::Volume& volume,
                           const std::string& node_id) {
  const auto node = reader.Get<pb::Node>(node_id);
  if (!node) return "";
  for (const pb::NodeCSIInfo& info : node->description().csi_info()) {
    if (info.plugin_name() == volume.spec().driver().name()) return info.node_id();
  }
  return "";
}

std::string StoredNodeId(const pb::Volume& volume, const std::string& node_id) {
  for (const Publish& status : volume.publish_status()) {
    const std::string& id = conditions::CsiNodeIdOf(status.publish_context());
    if (status.node_id() == node_id && !id.empty()) return id;
  }
  return "";
}

bool IsUsed(const Reader& reader, const std::string& volume_id, const std::string& node_id) {
  return AnyTask(reader, volume_id, [&node_id](const Task& task) {
    return task.node_id == node_id && !IsTerminal(task.status.state);
  });
}

bool NeedsEviction(const Task& task) {
  return task.desired_state <= pb::COMPLETE && task.status.state < pb::COMPLETE;
}

bool Advance(const Reader& reader, pb::Volume* volume) {
  std::unordered_set<std::string> used;  // IDs of the nodes that use the volume
  (void)reader.FindTasks(By::VolumeAttachment(volume->id()), [&used](const TaskPtr& task) {
    if (!IsTerminal(task->status.state)) used.insert(task->node_id);
    return true;
  });
  bool changed = false;
  for (Publish& status : *volume->mutable_publish_status()) {
    const auto next = NextState(reader, status, used.contains(status.node_id()));
    if (!next) continue;
    status.set_state(*next);
    changed = true;
  }
  return changed;
}

Step NextStep(const Reader& reader, const pb::Volume& volume, const std::set<std::string>& skipped,
              bool attaches) {
  const auto is_due = [&](const Task& task) {
    return NeedsEviction(task) && !skipped.contains(task.id);
  };
  if (volume.spec().availability() == pb::VolumeSpec::DRAIN &&
      AnyTask(reader, volume.id(), is_due)) {
    return {Action::kEvict};
  }
  if (volume.volume_info().volume_id().empty()) return {Action::kCreate};
  pb::Volume advanced = volume;
  if (Advance(reader, &advanced)) return {Action::kRecord};
  for (const Publish& status : volume.publish_status()) {
    const std::string& node_id = status.node_id();
    if (skipped.contains(node_id)) continue;
    if (status.state() == Publish::PENDING_UNPUBLISH) return {Action::kDetach, node_id};
    if (status.state() == Publish::PENDING_PUBLISH && !IsOnAnotherNode(volume, node_id)) {
      return {Action::kAttach, node_id};
    }
    if (attaches && status.state() != Publish::PENDING_PUBLISH &&
        conditions::CsiNodeIdOf(status.publish_context()).empty() &&
        !ReportedNodeId(reader, volume, node_id).empty()) {
      return {Action::kIdentify, node_id};
    }
  }
  if (volume.pending_delete() && volume.publish_status().empty()) return {Action::kDelete};
  return {};
}

}  // namespace swarm::volumes
