// Gives a task the anonymous volumes of the services in its `volumes_from` (model/lenders.h), and
// the volumes that its `pre_start` steps have prepared or staged (volumes/staged_volumes.h), which
// its image must not reset.
// Threading: [loop].
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "model/lenders.h"
#include "task_step.h"
#include "volume_stores.h"

namespace swarm::agent {

class LentVolumes final : public TaskStep, public std::enable_shared_from_this<LentVolumes> {
 public:
  struct LenderTask {
    pb::Task task;
    bool has_container = false;  // its executor has created its volumes
  };
  struct Parts {
    AsyncScope& scope;
    VolumeStores stores;
    std::string executor;  // of the task
    // Returns this node's tasks of the service with that name.
    Function<std::vector<LenderTask>(const std::string& service)> tasks_of;
    // The task should call Check again. `changed` says whether Apply now modifies the task.
    Function<void(bool changed)> resume;
  };
  static bool IsNeededBy(const pb::Task& task);
  LentVolumes(Parts parts, const pb::Task& task);

  void OnBegin(TaskRunner& task) override;
  Status Check(const std::string& /*task_id*/, bool /*starts*/) override { return status_; }
  void SetState(const std::string& task_id, pb::TaskState state) override;

  // Adds the mounts that have been found.
  void Apply(pb::Task* task) const;

 private:
  Async<Status> Search(TaskRunner& task);
  Async<Status> Find();
  Async<Status> FindPrepared();
  // `present` has the volumes of the store.
  Async<Status> TakeStaged(volumes::VolumeStore& store, const std::vector<NodeVolume>& present);
  // Returns a task of the lender's lowest slot, or nothing if no such task has had a container.
  std::optional<pb::Task> TaskOf(const model::Lender& lender);
  Result<pb::Mount> MountOf(const NodeVolume& volume, const model::Lender& lender) const;

  Parts parts_;
  pb::Task borrower_;  // only its slot, labels and mounts
  Status status_{Code::kUnavailable, ""};
  std::vector<pb::Mount> mounts_;  // those that win come first
  const bool follows_steps_;
  std::set<std::string> prepared_;  // the names of the volumes that must not be filled again
  std::set<std::string> taken_;     // the paths of the anonymous volumes that were staged
  AsyncSlot search_{parts_.scope};
};

}  // namespace swarm::agent
