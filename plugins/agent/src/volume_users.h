// Tracks which tasks use which local volumes, and which volumes are locked against new tasks. A
// task uses its volumes from its preparation until it ends. Threading: [loop].
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "task_step.h"
#include "volume_stores.h"

namespace swarm::agent {

// Returns a key that stands for all anonymous volumes of a slot. The agent cannot name them one by
// one, because only the executor knows the VOLUMEs of the image.
std::string SlotVolumesKey(const std::string& service_id, std::uint64_t slot);

class VolumeUsers final : public TaskStep {
 public:
  // `resume` is called for a task that should call Check again.
  explicit VolumeUsers(Function<void(const std::string& task_id)> resume)
      : resume_(std::move(resume)) {}

  void Add(const pb::Task& task, const Circumstances& circumstances) override;
  Status Check(const std::string& task_id, bool starts) override;
  std::vector<std::string> End(const std::string& task_id) override;

  // Returns the id of a task that uses the volume, or "".
  std::string UserOf(const NodeVolume& volume) const;
  // Returns the IDs of the tasks that may write to the volume, directly or through a parent folder.
  std::set<std::string> WritersOf(const NodeVolume& volume) const;

  // Tasks wait with `reason` until Unlock is called with the same `owner`.
  void Lock(const void* owner, const NodeVolume& volume, const std::string& reason);
  void Unlock(const void* owner);

 private:
  struct User {
    std::vector<std::string> keys;  // names, sources of bind mounts, and a SlotVolumesKey
    // The targets of the task's explicit mounts. The task uses no slot volume at these paths.
    std::set<std::string> covered;
    std::set<std::string> written;  // names and paths that are mounted writable
    bool acquired = false;
  };
  struct HeldLock {
    const void* owner;
    std::string reason;
  };

  Function<void(const std::string&)> resume_;
  std::unordered_map<std::string, User> tasks_;  // by id
  // Pairs of an entry of User::keys and that user's task ID.
  std::set<std::pair<std::string, std::string>> uses_;
  std::multimap<std::string, HeldLock> locks_;  // by key
  std::set<std::string> waiting_;
};

}  // namespace swarm::agent
