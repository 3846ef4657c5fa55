#include "volume_sharing.h"

#include <algorithm>
#include <utility>

#include "conditions/task_notes.h"
#include "conditions/task_status.h"
#include "model/service.h"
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
  TaskVolumes task_volumes;
  task_volumes.store = static_cast<std::size_t>(own - stores_.begin());
  if (conditions::HasSlotVolumes(task))
    task_volumes.slot = SlotVolumesKey(task.service_id(), task.slot());
  for (const model::Mount& written : model::Of(task).Mounts()) {
    const pb::Mount named = volumes::WithSlotSource(task, written.spec());
    const model::Mount mount(named);
    task_volumes.targets.insert(mount.target());
    if (!mount.Is(model::Mount::Kind::kVolume)) continue;
    if (volumes::MayNameSlotVolume(written.source()))
      task_volumes.possible_slot_names.push_back(written.source());
    task_volumes.volumes.push_back({mount.source(), mount.target(),
                                    !named.volume_options().subpath().empty(),
                                    mount.IsPlainVolume()});
  }
  task_volumes.needs_own_list = !task_volumes.possible_slot_names.empty();
  if (stores_.size() < 2 && !task_volumes.needs_own_list) return;
  if (!task_volumes.slot.empty() || !task_volumes.volumes.empty())
    tasks_.emplace(task.id(), std::move(task_volumes));
}

Status VolumeSharing::Check(const std::string& task_id, bool /*starts*/) {
  const auto found = tasks_.find(task_id);
  if (found == tasks_.end()) return Status::Ok();
  const Result<bool> uses = UsesNodeVolumes(stores_[found->second.store]);
  if (uses.ok() && !*uses) return Status::Ok();
  if (!std::exchange(found->second.asked, true)) {
    queued_tasks_.insert(task_id);
    // Begin the round from a timer, so that the other tasks of the same assignment join it.
    retry_ = loop_.After(Duration::zero(), [this] { BeginRound(); });
  }
  return found->second.status;
}

void VolumeSharing::BeginRound() {
  if (round_in_progress_ || queued_tasks_.empty()) return;
  round_in_progress_ = true;
  // If possible, do not ask the tasks' own executor for its list. The other executors usually have
  // none of the tasks' volumes, and nothing needs to be shared then.
  const std::size_t own = tasks_.at(*queued_tasks_.begin()).store;
  const bool omits_own = std::ranges::all_of(queued_tasks_, [&](const std::string& id) {
    return tasks_.at(id).store == own && !tasks_.at(id).needs_own_list;
  });
  VolumeStores asked = stores_;
  const auto place = static_cast<std::ptrdiff_t>(own);
  if (omits_own) asked.erase(asked.begin() + place);
  ListStores(asked, false, weak_loop_, weak_from_this(),
             [this, omits_own, place, ids = std::exchange(queued_tasks_, {})](VolumeLists lists) {
               if (omits_own)
                 lists.emplace(lists.begin() + place, Status(Code::kUnknown, "not asked"));
               OnLists(ids, lists);
             });
}

void VolumeSharing::OnLists(const std::set<std::string>& task_ids, const VolumeLists& lists) {
  constexpr Duration kRetry = std::chrono::seconds(1);
  round_in_progress_ = false;
  bool at_once = !queued_tasks_.empty();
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
    TaskVolumes& task_volumes = found->second;
    task_volumes.status = Decide(id, lists, index);
    if (!task_volumes.status.ok()) {
      task_volumes.borrowed.clear();
      queued_tasks_.insert(id);
      if (!std::exchange(task_volumes.needs_own_list, true)) {
        task_volumes.status = TaskVolumes().status;
        at_once = true;
      }
    }
    resume_(id, !task_volumes.borrowed.empty());
  }
  retry_ = loop_.After(at_once ? Duration::zero() : kRetry, [this] { BeginRound(); });
}

Status VolumeSharing::Decide(const std::string& task_id, const VolumeLists& lists,
                             const Index& index) {
  const TaskVolumes& task_volumes = tasks_.at(task_id);
  SWARM_ASSIGN_OR_RETURN(const bool uses, UsesNodeVolumes(stores_[task_volumes.store]));
  if (!uses) return Status::Ok();
  SWARM_RETURN_IF_ERROR(CheckNoSlotIsNamed(task_volumes, lists, index));
  std::vector<Wanted> all = task_volumes.volumes;
  for (auto [at, end] = index.equal_range(task_volumes.slot); at != end; ++at) {
    const std::string& target = at->second->slot().target();
    if (!task_volumes.targets.contains(target)) all.push_back({at->second->name(), target});
  }
  for (const Wanted& wanted : all) {
    if (wanted.plain) SWARM_RETURN_IF_ERROR(FindOrBorrow(wanted, task_id, lists, index));
  }
  for (const Wanted& wanted : all) {
    if (!index.contains(wanted.name)) creators_.emplace(wanted.name, task_id);
  }
  return Status::Ok();
}

// Refuses a mount that names a slot's anonymous volume, which only that slot may use. The node must
// check this, because the managers do not see what a template in a volume's name expands to.
Status VolumeSharing::CheckNoSlotIsNamed(const TaskVolumes& task_volumes, const VolumeLists& lists,
                                         const Index& index) {
  for (const std::string& name : task_volumes.possible_slot_names) {
    if (!lists[task_volumes.store].ok()) return lists[task_volumes.store].status();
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

Status VolumeSharing::FindOrBorrow(const Wanted& wanted, const std::string& task_id,
                                   const VolumeLists& lists, const Index& index) {
  TaskVolumes& task_volumes = tasks_.at(task_id);
  const auto wait = [&wanted](const std::string& why) {
    return Status(Code::kUnavailable, conditions::DataWaitText(wanted.name) + ": " + why);
  };
  const auto [first, end] = index.equal_range(wanted.name);
  for (auto at = first; at != end; ++at) {
    if (at->second->executor() == stores_[task_volumes.store].executor) return Status::Ok();
  }
  if (first != end) {
    if (!lists[task_volumes.store].ok()) return wait(lists[task_volumes.store].status().message());
    const NodeVolume& other = *first->second;
    // A symbolic link in a subpath could lead a bind mount out of the volume.
    if (other.path().empty() || wanted.subpath) {
      return wait(
          "only the executor that has it can mount it in this way; give the service the "
          "label swarm.executor=" +
          other.executor());
    }
    task_volumes.borrowed[wanted.target] = other;
    return Status::Ok();
  }
  for (std::size_t i = 0; i < lists.size(); ++i) {
    if (i != task_volumes.store && !lists[i].ok()) return wait(lists[i].status().message());
  }
  const auto creator = creators_.find(wanted.name);
  if (creator == creators_.end() || tasks_.at(creator->second).store == task_volumes.store)
    return Status::Ok();
  return wait("task " + creator->second + " is creating it");
}

void VolumeSharing::Apply(pb::Task* task) const {
  const auto found = tasks_.find(task->id());
  if (found == tasks_.end()) return;
  for (const auto& [target, volume] : found->second.borrowed) {
    if (volume.options().empty()) conditions::AddBorrowed(volume.path(), task);
    pb::ContainerSpec* const spec = task->mutable_spec()->mutable_container();
    volumes::AddImageVolumes({target}, spec);
    for (pb::Mount& mount : *spec->mutable_mounts()) {
      if (model::CleanPath(mount.target()) != target) continue;
      mount.set_type(pb::Mount::BIND);
      mount.set_source(volume.path());
      if (model::HasMountFlag(volume.options(), "ro")) mount.set_readonly(true);
      mount.clear_volume_options();
    }
  }
}

std::vector<std::string> VolumeSharing::End(const std::string& task_id) {
  const auto task = tasks_.extract(task_id);
  if (task.empty()) return {};
  queued_tasks_.erase(task_id);
  for (const Wanted& wanted : task.mapped().volumes) {
    const auto creator = creators_.find(wanted.name);
    if (creator != creators_.end() && creator->second == task_id) creators_.erase(creator);
  }
  return {};
}

}  // namespace swarm::agent
