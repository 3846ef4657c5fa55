// Makes a volume's name mean the same data under all executors of this machine. If a task's
// executor lacks a volume that another executor has, the task gets that volume's folder as a bind
// mount.
// Threading: [loop].
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "task_step.h"
#include "volume_stores.h"

namespace swarm::agent {

class VolumeSharing final : public TaskStep, public std::enable_shared_from_this<VolumeSharing> {
 public:
  // `resume` is called for a task that should call Check again. `changed` says whether Apply now
  // modifies the task.
  VolumeSharing(Loop& loop, std::weak_ptr<Loop> weak_loop, VolumeStores stores,
                Function<void(const std::string& task_id, bool changed)> resume);

  void Add(const pb::Task& task, const Circumstances& circumstances) override;
  Status Check(const std::string& task_id, bool starts) override;
  std::vector<std::string> End(const std::string& task_id) override;

  void Apply(pb::Task* task) const;

 private:
  struct Wanted {
    std::string name;
    std::string target;
    bool subpath = false;
    bool plain = true;
  };
  struct TaskVolumes {
    std::size_t store = 0;
    std::string slot;  // a SlotVolumesKey, or ""
    std::vector<Wanted> volumes;
    std::vector<std::string> possible_slot_names;  // sources that may name a slot's volume
    std::set<std::string> targets;                 // the targets of all the task's mounts
    bool asked = false;
    bool needs_own_list = false;
    Status status{Code::kUnavailable, ""};
    // The volumes that the task uses from other executors, by mount target.
    std::map<std::string, NodeVolume> borrowed;
  };
  // By name, and also by SlotVolumesKey.
  using Index = std::multimap<std::string, const NodeVolume*>;

  // One round of listing serves all tasks in `queued_tasks_`.
  void BeginRound();
  void OnLists(const std::set<std::string>& task_ids, const VolumeLists& lists);
  Status Decide(const std::string& task_id, const VolumeLists& lists, const Index& index);
  static Status CheckNoSlotIsNamed(const TaskVolumes& task_volumes, const VolumeLists& lists,
                                   const Index& index);
  Status FindOrBorrow(const Wanted& wanted, const std::string& task_id, const VolumeLists& lists,
                      const Index& index);

  Loop& loop_;
  const std::weak_ptr<Loop> weak_loop_;
  VolumeStores stores_;
  Function<void(const std::string&, bool)> resume_;
  std::unordered_map<std::string, TaskVolumes> tasks_;  // by id
  std::map<std::string, std::string> creators_;  // the ID of the creating task, by volume name
  std::set<std::string> queued_tasks_;
  bool round_in_progress_ = false;
  std::unique_ptr<Timer> retry_;
};

}  // namespace swarm::agent
