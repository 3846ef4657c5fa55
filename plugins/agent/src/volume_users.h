// Which tasks use which local volumes, and which volumes no task may begin to use. A task uses its
// volumes from its preparation to its end. Threading: [loop].
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "volume_stores.h"

namespace swarm::agent {

// Stands for all volumes of a slot, since only the executor knows those of the image.
std::string SlotVolumesKey(const std::string& service_id, std::uint64_t slot);

class VolumeUsers {
 public:
  // `resume` names a task that should ask again.
  explicit VolumeUsers(Function<void(const std::string& task_id)> resume)
      : resume_(std::move(resume)) {}

  // The task has not ended, and its templates are expanded.
  void Add(const pb::Task& task);
  // An error says for what the task waits.
  Status Acquire(const std::string& task_id);
  void End(const std::string& task_id);

  // The id of a task that uses the volume, or "".
  std::string UserOf(const NodeVolume& volume) const;
  // The ids of the tasks that may write to it, also by a folder around it.
  std::set<std::string> WritersOf(const NodeVolume& volume) const;

  // Tasks wait with `reason` until Unlock is called with the same `owner`.
  void Lock(const void* owner, const NodeVolume& volume, const std::string& reason);
  void Unlock(const void* owner);

 private:
  struct User {
    std::vector<std::string> keys;  // names, sources of bind mounts, and a SlotVolumesKey
    std::set<std::string> covered;  // targets at which it has no volume of its slot
    std::set<std::string> written;  // names and paths that it mounts to write
    bool acquired = false;
  };
  struct HeldLock {
    const void* owner;
    std::string reason;
  };

  Function<void(const std::string&)> resume_;
  std::unordered_map<std::string, User> tasks_;         // by id
  std::set<std::pair<std::string, std::string>> uses_;  // a key and a task's id
  std::multimap<std::string, HeldLock> locks_;          // by key
  std::set<std::string> waiting_;
};

}  // namespace swarm::agent
