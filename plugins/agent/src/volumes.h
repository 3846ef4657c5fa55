// The cluster volumes that the managers want on this node, and the tasks that use them. A task's
// first operation waits for its volumes, and a volume stays until the last task that uses it has
// ended, even if the managers withdraw it.
// Threading: [loop].
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "csi/retrier.h"
#include "csi_plugins.h"
#include "dependencies.h"
#include "swarm/log.h"
#include "task_step.h"
#include "volume_mounts.h"

namespace swarm::agent {

class Volumes final : public TaskStep {
 public:
  struct Parts {
    Loop& loop;
    Logger log;
    std::shared_ptr<CsiPlugins> plugins;
    std::shared_ptr<VolumeMounts> mounts;
    std::shared_ptr<const DependencyStore> dependencies;
    // `withdrawn` is called when a volume was unmounted at a manager's request, and `returned` when
    // the managers want it here again.
    Function<void(const std::string& volume_id)> withdrawn;
    Function<void(const std::string& volume_id)> returned;
    // Called when a volume that the task waits for is mounted, or the reason for the wait changes.
    Function<void(const std::string& task_id)> changed;
  };
  explicit Volumes(Parts parts);

  // Call it after the message's secrets were applied. A complete message withdraws the volumes that
  // it does not name.
  void Apply(const pb::AssignmentsMessage& message, bool complete);

  // Returns the path of the volume while it is mounted.
  std::string PathOf(const std::string& volume_id) const {
    return parts_.mounts->PathOf(volume_id);
  }

  void Add(const pb::Task& task, const Circumstances& circumstances) override;
  Status Check(const std::string& task_id, bool starts) override;
  void SetState(const std::string& task_id, pb::TaskState state) override;
  std::vector<std::string> End(const std::string& task_id) override;

  // Withdraws all volumes. `done` runs once none is mounted.
  void Leave(Function<void()> done);
  // Stops all work, and leaves the volumes mounted.
  void Close();
  bool empty() const { return entries_.empty(); }

 private:
  struct Entry {
    pb::VolumeAssignment assignment;
    bool known = false;   // an assignment message has named the volume
    bool wanted = false;  // the managers want the volume on this node
    bool mounted = false;
    bool unmount_awaited = false;         // a manager waits for the report that it is unmounted
    std::string failure;                  // the error of the last attempt, or ""
    std::set<std::string> users;          // tasks that keep the volume mounted
    std::set<std::string> waiting_tasks;  // tasks that wait for the mount
  };

  void Wake(const std::string& id) {
    if (retrier_) retrier_->Wake(id, entries_.at(id).assignment.driver().name());
  }
  // The volumes of the task stay mounted until End.
  void Keep(const std::string& task_id);
  void Work(const std::string& id, csi::Retrier::Done done);
  void Mount(const std::string& id, Entry* entry, csi::Retrier::Done done);
  void Unmount(const std::string& id, Entry* entry, csi::Retrier::Done done);
  void OnMounted(const std::string& id, const Status& status);
  void OnUnmounted(const std::string& id);
  Result<VolumeMounts::Secrets> SecretsOf(const pb::VolumeAssignment& volume) const;
  void Withdraw(const std::string& id, Entry* entry);
  void NotifyWaitingTasks(Entry* entry);
  void ForgetIfUnused(const std::string& id);

  Parts parts_;
  std::map<std::string, Entry> entries_;
  std::map<std::string, std::vector<std::string>> volumes_of_;  // volume IDs, by task ID
  std::vector<Function<void()>> leave_callbacks_;
  std::unique_ptr<csi::Retrier> retrier_;  // null after Close
};

}  // namespace swarm::agent
