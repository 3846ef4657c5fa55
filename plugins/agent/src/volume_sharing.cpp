#include "volume_sharing.h"

#include <algorithm>
#include <utility>

#include "constraint/reasons.h"
#include "volume_users.h"
#include "volumes/task_mounts.h"

namespace swarm::agent {

VolumeSharing::VolumeSharing(Loop& loop, std::weak_ptr<Loop> weak_loop, VolumeStores stores,
                             Function<void(const std::string&, bool)> resume)
    : loop_(loop),
      weak_loop_(std::move(weak_loop)),
      stores_(std::move(stores)),
      resume_(std::move(resume)) {
  std::erase_if(stores_, [](const NamedStore& one) { return !one.store->IsOnThisMachine(); });
}

void VolumeSharing::Add(const pb::Task& task, const Circumstances& circumstances) {
  const auto own = std::ranges::find(stores_, circumstances.executor, &NamedStore::executor);
  if (own == stores_.end()) return;
  TaskVolumes seeker;
  seeker.store = static_cast<std::size_t>(own - stores_.begin());
  seeker.strict = circumstances.keeps_data;
  if (volumes::HasSlotVolumes(task)) seeker.slot = SlotVolumesKey(task.service_id(), task.slot());
  for (const pb::Mount& written : task.spec().container().mounts()) {
    const pb::Mount mount = volumes::WithSlotSource(task, written);
    const std::string target = volumes::CleanPath(mount.target());
    seeker.targets.insert(target);
    if (mount.type() != pb::Mount::VOLUME || mount.source().empty()) continue;
    if (volumes::MayNameSlotVolume(written.source())) seeker.slot_like.push_back(written.source());
    seeker.volumes.push_back({mount.source(), target, !mount.volume_options().subpath().empty(),
                              volumes::IsPlainVolume(mount)});
  }
  seeker.needs_own_list = !seeker.slot_like.empty();
  if (stores_.size() < 2 && !seeker.needs_own_list) return;
  if (!seeker.slot.empty() || !seeker.volumes.empty()) tasks_.emplace(task.id(), std::move(seeker));
}

Status VolumeSharing::Check(const std::string& task_id, bool /*starts*/) {
  const auto found = tasks_.find(task_id);
  if (found == tasks_.end()) return Status::Ok();
  const Result<bool> uses = UsesNodeVolumes(stores_[found->second.store]);
  if (uses.ok() && !*uses) return Status::Ok();
  if (!std::exchange(found->second.asked, true)) {
    gathered_.insert(task_id);
    // The other tasks of the same assignment join the round.
    retry_ = loop_.After(Duration::zero(), [this] { Ask(); });
  }
  return found->second.status;
}

void VolumeSharing::Ask() {
  if (asking_ || gathered_.empty()) return;
  asking_ = true;
  // Leave out the tasks' own executor if possible. The other executors usually have few volumes or
  // none, and their lists are then enough.
  const std::size_t own = tasks_.at(*gathered_.begin()).store;
  const bool omits_own = std::ranges::all_of(gathered_, [&](const std::string& id) {
    return tasks_.at(id).store == own && !tasks_.at(id).needs_own_list;
  });
  VolumeStores asked = stores_;
  const auto place = static_cast<std::ptrdiff_t>(own);
  if (omits_own) asked.erase(asked.begin() + place);
  ListStores(asked, false, weak_loop_, weak_from_this(),
             [this, omits_own, place, ids = std::exchange(gathered_, {})](VolumeLists lists) {
               if (omits_own)
                 lists.emplace(lists.begin() + place, Status(Code::kUnknown, "not asked"));
               OnLists(ids, lists);
             });
}

void VolumeSharing::OnLists(const std::set<std::string>& task_ids, const VolumeLists& lists) {
  constexpr Duration kRetry = std::chrono::seconds(1);
  asking_ = false;
  bool at_once = !gathered_.empty();
  Index index;
  for (const auto& list : lists) {
    if (!list.ok()) continue;
    for (const NodeVolume& volume : *list) {
      index.emplace(volume.name(), &volume);
      if (volume.kind() != NodeVolume::SLOT) continue;
      index.emplace(SlotVolumesKey(volume.slot().service_id(), volume.slot().number()), &volume);
    }
  }
  for (const std::string& id : task_ids) {
    const auto found = tasks_.find(id);
    if (found == tasks_.end()) continue;
    TaskVolumes& seeker = found->second;
    seeker.status = Decide(id, lists, index);
    if (!seeker.status.ok()) {
      seeker.borrowed.clear();
      gathered_.insert(id);
      if (!std::exchange(seeker.needs_own_list, true)) {
        seeker.status = TaskVolumes().status;
        at_once = true;
      }
    }
    resume_(id, !seeker.borrowed.empty());
  }
  retry_ = loop_.After(at_once ? Duration::zero() : kRetry, [this] { Ask(); });
}

Status VolumeSharing::Decide(const std::string& task_id, const VolumeLists& lists,
                             const Index& index) {
  const TaskVolumes& seeker = tasks_.at(task_id);
  SWARM_ASSIGN_OR_RETURN(const bool uses, UsesNodeVolumes(stores_[seeker.store]));
  if (!uses) return Status::Ok();
  SWARM_RETURN_IF_ERROR(CheckNoSlotIsNamed(seeker, lists, index));
  std::vector<Wanted> all = seeker.volumes;
  for (auto [at, end] = index.equal_range(seeker.slot); at != end; ++at) {
    const std::string& target = at->second->slot().target();
    if (!seeker.targets.contains(target)) all.push_back({at->second->name(), target});
  }
  for (const Wanted& wanted : all) {
    if (wanted.plain) SWARM_RETURN_IF_ERROR(Seek(wanted, task_id, lists, index));
  }
  for (const Wanted& wanted : all) {
    if (!index.contains(wanted.name)) creators_.emplace(wanted.name, task_id);
  }
  return Status::Ok();
}

// Refuses a mount that names a slot's volume. The node must check this, because the managers do not
// see what a template in a volume's name expands to.
Status VolumeSharing::CheckNoSlotIsNamed(const TaskVolumes& seeker, const VolumeLists& lists,
                                         const Index& index) {
  for (const std::string& name : seeker.slot_like) {
    if (!lists[seeker.store].ok()) return lists[seeker.store].status();
    for (auto [at, end] = index.equal_range(name); at != end; ++at) {
      if (at->second->kind() != NodeVolume::SLOT) continue;
      return {Code::kPermissionDenied,
              "volume " + name +
                  " belongs to a slot and cannot be mounted by name; `swarmctl volume copy OLD "
                  "NEW` creates a volume that can be mounted by name"};
    }
  }
  return Status::Ok();
}

Status VolumeSharing::Seek(const Wanted& wanted, const std::string& task_id,
                           const VolumeLists& lists, const Index& index) {
  TaskVolumes& seeker = tasks_.at(task_id);
  const auto wait = [&wanted](const std::string& why) {
    return Status(Code::kUnavailable, constraint::DataWaitText(wanted.name) + ": " + why);
  };
  const auto [first, end] = index.equal_range(wanted.name);
  for (auto at = first; at != end; ++at) {
    if (at->second->executor() == stores_[seeker.store].executor) return Status::Ok();
  }
  if (first != end) {
    if (!lists[seeker.store].ok()) return wait(lists[seeker.store].status().message());
    const NodeVolume& other = *first->second;
    // A symbolic link in a subpath could lead a bind mount out of the volume.
    if (!other.path().empty() && !wanted.subpath) {
      seeker.borrowed[wanted.target] = other;
    } else if (seeker.strict) {
      return wait(
          "only the executor that has it can mount it in this way; give the service the "
          "label swarm.executor=" +
          other.executor());
    }
    return Status::Ok();
  }
  for (std::size_t i = 0; seeker.strict && i < lists.size(); ++i) {
    if (i != seeker.store && !lists[i].ok()) return wait(lists[i].status().message());
  }
  const auto creator = creators_.find(wanted.name);
  if (creator == creators_.end() || tasks_.at(creator->second).store == seeker.store)
    return Status::Ok();
  return wait("task " + creator->second + " is creating it");
}

void VolumeSharing::Apply(pb::Task* task) const {
  const auto found = tasks_.find(task->id());
  if (found == tasks_.end()) return;
  for (const auto& [target, volume] : found->second.borrowed) {
    if (volume.options().empty()) {
      (*task->mutable_annotations()->mutable_labels())[volumes::kBorrowedLabel] +=
          volume.path() + "\n";
    }
    pb::ContainerSpec* const spec = task->mutable_spec()->mutable_container();
    volumes::AddImageVolumes({target}, spec);
    for (pb::Mount& mount : *spec->mutable_mounts()) {
      if (volumes::CleanPath(mount.target()) != target) continue;
      mount.set_type(pb::Mount::BIND);
      mount.set_source(volume.path());
      if (volumes::HasMountFlag(volume, "ro")) mount.set_readonly(true);
      mount.clear_volume_options();
    }
  }
}

std::vector<std::string> VolumeSharing::End(const std::string& task_id) {
  const auto task = tasks_.extract(task_id);
  if (task.empty()) return {};
  gathered_.erase(task_id);
  for (const Wanted& wanted : task.mapped().volumes) {
    const auto creator = creators_.find(wanted.name);
    if (creator != creators_.end() && creator->second == task_id) creators_.erase(creator);
  }
  return {};
}

}  // namespace swarm::agent
