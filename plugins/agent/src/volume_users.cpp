#include "volume_users.h"

#include <algorithm>

#include "conditions/task_notes.h"
#include "model/service.h"
#include "volumes/task_mounts.h"

namespace swarm::agent {
namespace {

std::vector<std::string> KeysOfVolume(const NodeVolume& volume) {
  std::vector<std::string> keys = {volume.name()};
  if (!volume.path().empty() && volume.options().empty()) keys.push_back(volume.path());
  if (volume.kind() == NodeVolume::SLOT) {
    keys.push_back(SlotVolumesKey(volume.slot().service_id(), volume.slot().number()));
  }
  return keys;
}

}  // namespace

std::string SlotVolumesKey(const std::string& service_id, std::uint64_t slot) {
  return service_id + " " + std::to_string(slot);
}

void VolumeUsers::Add(const pb::Task& task, const Circumstances& circumstances) {
  User user;
  if (conditions::HasSlotVolumes(task))
    user.keys.push_back(SlotVolumesKey(task.service_id(), task.slot()));
  for (const model::Mount& mount : model::Of(task).Mounts()) {
    if (mount.Is(model::Mount::Kind::kAnonymous) && mount.IsPlainVolume()) continue;
    user.covered.insert(mount.target());
    if (mount.Is(model::Mount::Kind::kVolume)) user.keys.push_back(mount.source());
    // A task can also reach a volume by the path of its folder, or of a part of it.
    std::string path = mount.folder();
    if (mount.writable()) user.written.insert({mount.source(), path});
    for (; path.size() > 1; path.resize(path.rfind('/'))) user.keys.push_back(path);
  }
  if (!user.keys.empty()) tasks_.emplace(task.id(), std::move(user));
  if (circumstances.prepared) (void)Check(task.id(), false);
}

Status VolumeUsers::Check(const std::string& task_id, bool /*starts*/) {
  const auto found = tasks_.find(task_id);
  if (found == tasks_.end()) return Status::Ok();
  for (const std::string& key : found->second.keys) {
    const auto lock = locks_.find(key);
    if (lock == locks_.end()) continue;
    waiting_.insert(task_id);
    return {Code::kUnavailable, lock->second.reason};
  }
  found->second.acquired = true;
  for (const std::string& key : found->second.keys) uses_.emplace(key, task_id);
  return Status::Ok();
}

std::vector<std::string> VolumeUsers::End(const std::string& task_id) {
  const auto task = tasks_.extract(task_id);
  if (task.empty()) return {};
  waiting_.erase(task_id);
  for (const std::string& key : task.mapped().keys) uses_.erase({key, task_id});
  return {};
}

std::string VolumeUsers::UserOf(const NodeVolume& volume) const {
  for (const std::string& key : KeysOfVolume(volume)) {
    for (auto use = uses_.lower_bound({key, ""}); use != uses_.end() && use->first == key; ++use) {
      if (key == volume.name() || key == volume.path() ||
          !tasks_.at(use->second).covered.contains(volume.slot().target())) {
        return use->second;
      }
    }
  }
  return "";
}

std::set<std::string> VolumeUsers::WritersOf(const NodeVolume& volume) const {
  const std::string folder = volume.path() + "/";
  const auto reaches = [&](const std::string& written) {
    // A mount of a parent folder counts only if the volume is a plain folder. A task that mounts
    // the node's state folder is not a writer of every volume.
    return written == volume.name() || (written + "/").starts_with(folder) ||
           (volume.kind() == NodeVolume::FOLDER && written.size() > 1 &&
            folder.starts_with(written + "/"));
  };
  const std::string slot = SlotVolumesKey(volume.slot().service_id(), volume.slot().number());
  std::set<std::string> ids;
  for (const auto& [id, user] : tasks_) {
    if (uses_.contains({slot, id}) || (user.acquired && std::ranges::any_of(user.written, reaches)))
      ids.insert(id);
  }
  return ids;
}

void VolumeUsers::Lock(const void* owner, const NodeVolume& volume, const std::string& reason) {
  for (const std::string& key : KeysOfVolume(volume)) locks_.emplace(key, HeldLock{owner, reason});
}

void VolumeUsers::Unlock(const void* owner) {
  const auto owned = [owner](const auto& lock) { return lock.second.owner == owner; };
  if (std::erase_if(locks_, owned) == 0) return;
  for (const std::string& task_id : std::exchange(waiting_, {})) resume_(task_id);
}

}  // namespace swarm::agent
