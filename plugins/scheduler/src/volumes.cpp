#include "volumes.h"

#include <algorithm>
#include <utility>

namespace swarm::scheduler {
namespace {

using PublishStatus = pb::VolumePublishStatus;

constexpr std::string_view kGroupPrefix = "group:";

const pb::Topology* TopologyOf(const pb::Node& node, const std::string& driver) {
  for (const pb::NodeCSIInfo& info : node.description().csi_info()) {
    if (info.plugin_name() == driver && info.has_accessible_topology()) {
      return &info.accessible_topology();
    }
  }
  return nullptr;
}

bool Includes(const pb::Topology& node, const pb::Topology& volume) {
  return std::all_of(volume.segments().begin(), volume.segments().end(), [&](const auto& segment) {
    const auto found = node.segments().find(segment.first);
    return found != node.segments().end() && found->second == segment.second;
  });
}

bool IsReachable(const pb::Volume& volume, const pb::Node& node) {
  const auto& places = volume.volume_info().accessible_topology();
  const pb::Topology* its = TopologyOf(node, volume.spec().driver().name());
  return places.empty() || !its ||
         std::any_of(places.begin(), places.end(),
                     [its](const pb::Topology& place) { return Includes(*its, place); });
}

// Whether the node is unpublishing the volume. It can get the volume again only afterwards.
bool IsLeaving(const pb::Volume& volume, std::string_view node_id) {
  return std::any_of(volume.publish_status().begin(), volume.publish_status().end(),
                     [node_id](const PublishStatus& status) {
                       return status.node_id() == node_id &&
                              status.state() >= PublishStatus::PENDING_NODE_UNPUBLISH;
                     });
}

// Whether tasks may get the volume at all.
bool IsOffered(const pb::Volume& volume) {
  return volume.spec().availability() == pb::VolumeSpec::ACTIVE && !volume.pending_delete() &&
         !volume.volume_info().volume_id().empty();
}

bool SharingAllows(const pb::VolumeAccessMode& mode, bool writes, int users, int writers) {
  switch (mode.sharing()) {
    case pb::VolumeAccessMode::READ_ONLY:
      return !writes;
    case pb::VolumeAccessMode::ONE_WRITER:
      return !writes || writers == 0;
    case pb::VolumeAccessMode::ALL:
      return true;
    default:
      return users == 0;
  }
}

}  // namespace

std::vector<model::Mount> ClusterMountsOf(const pb::TaskSpec& spec) {
  std::vector<model::Mount> out = model::MountsOf(spec.container());
  std::erase_if(out, [](const model::Mount& one) { return !one.Is(model::Mount::Kind::kCluster); });
  // Mounts with fewer candidates come first, so that no other mount takes their only volume.
  std::ranges::stable_sort(out, {}, [](const model::Mount& mount) {
    return std::pair(mount.spec().source().starts_with(kGroupPrefix), !mount.writable());
  });
  return out;
}

void VolumeTable::CountOn(const std::string& node_id, const std::string& id, int sign) {
  auto& volumes = by_node_[node_id];
  const int count = volumes[id] += sign;
  if (count == 0) volumes.erase(id);
  if (volumes.empty()) by_node_.erase(node_id);
}

void VolumeTable::Unindex(const pb::Volume& volume) {
  for (const PublishStatus& status : volume.publish_status())
    CountOn(status.node_id(), volume.id(), -1);
  for (const std::string& source :
       {volume.spec().annotations().name(), std::string(kGroupPrefix) + volume.spec().group()}) {
    const auto found = by_source_.find(source);
    if (found == by_source_.end()) continue;
    found->second.erase(volume.id());
    if (found->second.empty()) by_source_.erase(found);
  }
}

void VolumeTable::Set(const VolumePtr& volume) {
  Entry& entry = entries_[volume->id()];
  if (entry.volume) Unindex(*entry.volume);
  entry.volume = volume;
  by_source_[volume->spec().annotations().name()].insert(volume->id());
  if (!volume->spec().group().empty()) {
    by_source_[std::string(kGroupPrefix) + volume->spec().group()].insert(volume->id());
  }
  const auto& published = volume->publish_status();
  for (const PublishStatus& status : published) CountOn(status.node_id(), volume->id(), 1);
  if (std::any_of(published.begin(), published.end(), [&entry](const PublishStatus& status) {
        return status.state() == PublishStatus::PUBLISHED &&
               !entry.nodes.contains(status.node_id());
      })) {
    unused_.insert(volume->id());
  }
  changed_ = true;
}

void VolumeTable::Remove(const std::string& id) {
  const auto found = entries_.find(id);
  if (found == entries_.end()) return;
  if (found->second.volume) Unindex(*found->second.volume);
  found->second.volume = nullptr;
  changed_ = true;
  if (found->second.users == 0) entries_.erase(found);
}

void VolumeTable::Count(const Task& task, int sign) {
  if (!task.extras) return;
  for (const pb::VolumeAttachment& attached : task.extras->volumes) {
    const bool writes = std::ranges::any_of(
        model::MountsOf(task.spec->container()), [&](const model::Mount& mount) {
          return mount.Is(model::Mount::Kind::kCluster) && mount.writable() &&
                 mount.spec().source() == attached.source() &&
                 mount.spec().target() == attached.target();
        });
    Use(attached.id(), task.node_id, writes, sign);
  }
}

void VolumeTable::Without(const Task& task, Function<void()> look) {
  const bool changed = changed_;
  std::set<std::string> unused = std::exchange(unused_, {});
  Count(task, -1);
  look();
  Count(task, 1);
  changed_ = changed;
  unused_ = std::move(unused);
}

void VolumeTable::Use(const std::string& id, const std::string& node_id, bool writes, int sign) {
  Entry& entry = entries_[id];
  CountOn(node_id, id, sign);
  entry.users += sign;
  if (writes) entry.writers += sign;
  const auto on_node = entry.nodes[node_id] += sign;
  if (on_node == 0) {
    entry.nodes.erase(node_id);
    unused_.insert(id);
  }
  if (sign < 0) changed_ = true;
  if (entry.users == 0 && !entry.volume) entries_.erase(id);
}

VolumeTable::Limits VolumeTable::LimitsOf(const pb::Node& node) const {
  Limits out;
  for (const pb::NodeCSIInfo& info : node.description().csi_info()) {
    if (info.max_volumes_per_node() <= 0) continue;
    out[info.plugin_name()].most = static_cast<std::size_t>(info.max_volumes_per_node());
  }
  const auto on_node = by_node_.find(node.id());
  if (out.empty() || on_node == by_node_.end()) return out;
  for (const auto& [id, count] : on_node->second) {
    const auto entry = entries_.find(id);
    if (entry == entries_.end() || !entry->second.volume) continue;
    const auto limit = out.find(entry->second.volume->spec().driver().name());
    if (limit != out.end()) limit->second.volumes.insert(id);
  }
  return out;
}

bool VolumeTable::IsFree(const Entry& entry, const model::Mount& mount, const pb::Node& node) {
  if (!entry.volume || !IsOffered(*entry.volume) || IsLeaving(*entry.volume, node.id())) {
    return false;
  }
  const pb::VolumeAccessMode& mode = entry.volume->spec().access_mode();
  if (mode.scope() == pb::VolumeAccessMode::SINGLE_NODE && !entry.nodes.empty() &&
      !(entry.nodes.size() == 1 && entry.nodes.contains(node.id()))) {
    return false;
  }
  return SharingAllows(mode, mount.writable(), entry.users, entry.writers) &&
         IsReachable(*entry.volume, node);
}

VolumeTable::Entry* VolumeTable::ChooseOne(const model::Mount& mount, const pb::Node& node,
                                           const Limits& limits, std::string& id) {
  const auto candidates = by_source_.find(mount.spec().source());
  if (candidates == by_source_.end()) return nullptr;
  Entry* best = nullptr;
  for (const std::string& candidate : candidates->second) {
    Entry& entry = entries_.at(candidate);
    if (!IsFree(entry, mount, node) || (best && best->users <= entry.users)) continue;
    const auto limit = limits.find(entry.volume->spec().driver().name());
    if (limit != limits.end() && limit->second.volumes.size() >= limit->second.most &&
        !limit->second.volumes.contains(candidate)) {
      continue;
    }
    best = &entry;
    id = candidate;
  }
  return best;
}

std::optional<std::vector<pb::VolumeAttachment>> VolumeTable::Choose(
    const std::vector<model::Mount>& mounts, const pb::Node& node, bool within_limits) {
  if (!writable_) return std::nullopt;
  Limits limits = within_limits ? LimitsOf(node) : Limits();
  std::vector<pb::VolumeAttachment> out;
  // The volumes chosen so far, each with whether its mount is writable. They count as used for
  // later mounts.
  std::vector<std::pair<Entry*, bool>> taken;
  for (const model::Mount& mount : mounts) {
    std::string id;
    Entry* entry = ChooseOne(mount, node, limits, id);
    if (!entry) break;
    const auto limit = limits.find(entry->volume->spec().driver().name());
    if (limit != limits.end()) limit->second.volumes.insert(entry->volume->id());
    taken.emplace_back(entry, mount.writable());
    ++entry->users;
    entry->writers += taken.back().second;
    pb::VolumeAttachment& attachment = out.emplace_back();
    attachment.set_id(id);
    attachment.set_source(mount.spec().source());
    attachment.set_target(mount.spec().target());
  }
  for (const auto& [entry, writes] : taken) {
    --entry->users;
    entry->writers -= writes;
  }
  if (out.size() < mounts.size()) return std::nullopt;
  return out;
}

bool VolumeTable::TakeChanged() { return std::exchange(changed_, false); }

std::set<std::string> VolumeTable::TakeUnused() {
  return writable_ ? std::exchange(unused_, {}) : std::set<std::string>();
}

void VolumeTable::SetWritable(bool writable) {
  if (std::exchange(writable_, writable) != writable) changed_ = true;
}

Status TakeFromUnusedNodes(Transaction& tx, const std::string& volume_id) {
  const auto volume = tx.Get<pb::Volume>(volume_id);
  if (!volume) return Status::Ok();
  std::set<std::string> in_use;
  SWARM_RETURN_IF_ERROR(tx.FindTasks(By::VolumeAttachment(volume_id), [&](const TaskPtr& task) {
    if (!IsTerminal(task->status.state)) in_use.insert(task->node_id);
    return true;
  }));
  const auto is_unused = [&in_use](const PublishStatus& status) {
    return status.state() == PublishStatus::PUBLISHED && !in_use.contains(status.node_id());
  };
  if (std::none_of(volume->publish_status().begin(), volume->publish_status().end(), is_unused)) {
    return Status::Ok();
  }
  auto changed = std::make_shared<pb::Volume>(*volume);
  for (PublishStatus& status : *changed->mutable_publish_status()) {
    if (is_unused(status)) status.set_state(PublishStatus::PENDING_NODE_UNPUBLISH);
  }
  return tx.Update(std::move(changed));
}

bool MayPublish(const Transaction& tx, const std::string& volume_id, const std::string& node_id) {
  const auto volume = tx.Get<pb::Volume>(volume_id);
  return volume && IsOffered(*volume) && !IsLeaving(*volume, node_id);
}

Status Publish(Transaction& tx, const std::string& volume_id, const std::string& node_id) {
  const auto volume = tx.Get<pb::Volume>(volume_id);
  const auto& published = volume->publish_status();
  if (std::any_of(published.begin(), published.end(), [&node_id](const PublishStatus& status) {
        return status.node_id() == node_id;
      })) {
    return Status::Ok();
  }
  auto changed = std::make_shared<pb::Volume>(*volume);
  PublishStatus& status = *changed->add_publish_status();
  status.set_node_id(node_id);
  status.set_state(PublishStatus::PENDING_PUBLISH);
  return tx.Update(std::move(changed));
}

}  // namespace swarm::scheduler
