// The tasks of this node: what is assigned, what runs, what is stored.
// Threading: [loop].
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "attachment/roles.h"
#include "conditions/task_notes.h"
#include "data_guard.h"
#include "dependencies.h"
#include "executor_choice.h"
#include "lent_volumes.h"
#include "log_tasks.h"
#include "options.h"
#include "own_tasks_unit.h"
#include "project_copies.h"
#include "reboot_step.h"
#include "restart_rules.h"
#include "shared_namespaces.h"
#include "slot_order.h"
#include "stray_tasks.h"
#include "swarm/bind.h"
#include "swarm/executor.h"
#include "swarm/log.h"
#include "swarm/metrics.h"
#include "swarm/runtime.h"
#include "task_runner.h"
#include "task_step.h"
#include "task_writer.h"
#include "usage_reporter.h"
#include "volume_sharing.h"
#include "volume_users.h"
#include "volumes.h"

namespace swarm::agent {

class Worker final : public LogTasks, public std::enable_shared_from_this<Worker> {
 public:
  struct Parts {
    Loop& loop;
    std::weak_ptr<Loop> weak_loop;
    const Clock& clock;
    FileSystem& files;
    Logger log;
    Options options;
    std::string node_id;
    Executors executors;
    TaskNetworks* networks;  // null: none
    std::shared_ptr<TaskWriter> writer;
    std::shared_ptr<DependencyStore> dependencies;
    std::shared_ptr<Volumes> volumes;
    std::shared_ptr<VolumeUsers> volume_users;
    // A task's status is to be told; or the task is no longer ours.
    Function<void(const std::string& id, const pb::TaskStatus& status)> report;
    Function<void(const std::string& id)> forget;
    // A task is new or its status has changed; its controller is about to be closed.
    Function<void(const std::string& id)> touched;
    Function<void(const std::string& id)> going;
    std::shared_ptr<Gauge> task_count;
    attachment::TaskObserver* observer = nullptr;
    std::string boot_id;  // empty: not known
    OwnTasksUnit* own_tasks = nullptr;
    OutputArchive* archive = nullptr;
    images::Images* images = nullptr;
  };
  explicit Worker(Parts parts);

  // What tasks' templates may refer to; for tasks that begin later.
  void SetNode(std::shared_ptr<const pb::NodeDescription> node) { node_ = std::move(node); }
  // Once, before anything is assigned: begins again what was here before.
  void Restore(StoredTasks tasks);
  // Secrets, configs, volumes, then tasks; a complete message also ends what it does not name.
  void Apply(const pb::AssignmentsMessage& message);
  // What the task has waited for may be there.
  void Continue(const std::string& id);
  // The next complete message says what the manager knows. Statuses that differ are reported anew.
  void ReportWhatWasMissed() { compare_statuses_ = true; }
  bool has_compared() const { return !compare_statuses_; }
  // Whether the node has a session. After some seconds without one, it restarts tasks by itself.
  void SetConnected(bool connected);

  // The machine shuts down: stops the tasks that have started, and starts no more. Returns for how
  // long IsStopping may be true.
  Duration StopAll();
  bool IsStopping();

  // Removes every task and accepts no more; `done` runs once all are gone.
  void Leave(Function<void()> done);
  // Lets go of every task.
  void Close(Function<void()> done);

  pb::TaskStatus StatusOf(const std::string& id) const {
    return tasks_.contains(id) ? tasks_.at(id).status : pb::TaskStatus();
  }
  // Empty if the task has no runner. Do not keep them.
  const TaskSteps& StepsOf(const std::string& id) const;
  std::size_t task_count() const { return tasks_.size(); }

  // Of a task that is starting or running; else the error says why there is none. Do not keep it.
  Result<Controller*> FindController(const std::string& id) const;
  // Of the tasks that run and can tell what they use. Do not keep them.
  UsageSources UsageSourcesOfTasks() const;
  // Empty if this node does not have the task.
  std::string ServiceNameOf(const std::string& id) const;
  // Whether the task is ready for a client of `swarmctl run`, without which it does not start.
  bool AwaitsClient(const std::string& id) const;

  std::vector<std::string> TaskIds() const override;
  std::optional<LogTask> FindTask(const std::string& id) const override;
  OutputArchive* archive() const override { return parts_.archive; }

 private:
  struct Restarts {
    RestartHistory history;
    std::string reason;  // of the last one
    std::unique_ptr<Timer> timer;
  };
  // Of tasks there are many on a node: all but the status is kept serialised.
  struct Entry {
    std::shared_ptr<const std::string> data;  // without status and meta
    std::string executor;                     // its name, or kLostExecutor
    pb::TaskStatus status;
    std::shared_ptr<TaskRunner> runner;     // null: no controller could be made
    std::shared_ptr<RebootStep> reboot;     // one of the runner's steps
    std::shared_ptr<ProjectCopies> copies;  // another one, or null
    std::shared_ptr<LentVolumes> lent;      // another, or null
    std::string container_id;               // of an attachment
    bool lacks_login = false;               // it is from the task log, which keeps no logins
    conditions::SlotVolumes slot_volumes = conditions::SlotVolumes::kNo;
    conditions::HookProgress hooks = conditions::HookProgress::kNone;
    bool external = false;               // see HasExternalTasks
    std::string boot_id;                 // of the boot in which it may start
    SteadyTime changed;                  // when its status was set
    std::unique_ptr<Restarts> restarts;  // null until this node plans one

    pb::Task Parse() const;
    std::uint64_t restart_count() const { return restarts ? restarts->history.count : 0; }
    bool HasStarted() const { return status.state() >= pb::STARTING || restart_count() > 0; }
    void MentionRestarts();
  };

  // worker_reboot.cpp
  bool IsOfEarlierBoot(const Entry& entry) const;
  // Stops or holds the task if the machine shuts down, or has booted since it was assigned.
  void FollowMachine(const Entry& entry);
  // A manager has said which of the held tasks are still wanted.
  void ResumeAfterBoot();

  // worker_restarts.cpp
  // Nothing unless the task is to be restarted. Each step asks, because a manager may be back.
  std::optional<Duration> RestartDelay(const std::string& id) const;
  void PlanRestart(const std::string& id);
  void PrepareRestart(const std::string& id, const VolumeLists& lists);
  void Restart(const std::string& id);
  Status CheckRestartIsStored(const std::string& id, bool starts);

  // worker_steps.cpp
  TaskSteps MakeSteps(const Entry& entry, const pb::Task& task);
  // Returns null if the task has no hooks.
  std::shared_ptr<TaskStep> MakeHooks(const Entry& entry, const pb::Task& task);
  std::shared_ptr<SharedNamespaces> MakeSharedNamespaces();
  // Returns null if the task mounts no volumes of other services.
  std::shared_ptr<LentVolumes> MakeLentVolumes(const Entry& entry, const pb::Task& task);
  std::vector<LentVolumes::LenderTask> LenderTasksOf(const std::string& service) const;
  void OnVolumesLent(const std::string& id, bool changed);
  void EndInSteps(const std::string& id);
  Status CheckLogin(const std::string& id, bool starts) const;
  Status CheckAttachable(const std::string& id, bool starts) const;

  // worker.cpp
  void Assign(const pb::Task& task);
  void RestoreEntry(const std::string& id, StoredTask* stored);
  void AdoptSlotVolumes();
  bool GetsSlotVolumes(const pb::Task& task, const std::string& executor) const;
  bool IsExternal(const std::string& executor) const;
  // Gives the runner this version of its task.
  void UpdateRunner(const Entry& entry, const pb::Task& task);
  // Checks the task again. If `changed`, the result of Localize is new.
  void ReviewTask(const std::string& id, bool changed);
  void ReportIfMissed(const pb::Task& stored);
  void TellKeepers();
  void TellNetworks();
  // Gives the task its runner, which does nothing before Begin.
  void Resolve(const std::string& id, Entry* entry, pb::Task task);
  void Begin(const std::string& id);
  // An attachment only holds an address. It runs until its node gives it back to the managers.
  void AcceptAttachment(const std::string& id, Entry* entry, const pb::Task& task);
  Result<std::unique_ptr<Controller>> MakeController(const Entry& entry, pb::Task* task);
  // Makes the task what the executor is to see, in place: templates are expanded, and cluster
  // volumes are folders of this node.
  Status Localize(const Entry& entry, pb::Task* task) const;
  void Store(const std::string& id, const Entry& entry);
  Status Expand(pb::Task* task) const;
  void SetStatus(const std::string& id, const pb::TaskStatus& status);
  // Tells the other plugins of this node.
  void Show(const std::string& id, const Entry& entry);
  void PollLaunches();
  // Unlike a status, progress is not stored: it is worth nothing after a restart.
  void SetProgress(const std::string& id, const pb::TaskStatus& status);
  void Remove(const std::string& id);
  void EndRunner(const std::string& id, std::shared_ptr<TaskRunner> runner, bool remove);
  void OnEnded(const std::string& id, bool remove);
  void CountTasks() { parts_.task_count->Set(static_cast<double>(tasks_.size())); }

  Parts parts_;
  AsyncScope scope_{parts_.weak_loop.lock(), parts_.log};
  std::shared_ptr<const pb::NodeDescription> node_;
  std::unordered_map<std::string, Entry> tasks_;
  std::unordered_map<std::string, std::shared_ptr<TaskRunner>> ending_;
  // Removed tasks whose volumes their slots may not have adopted yet. If the removal fails, such a
  // task stays in the task file for the next start, or its executor would delete it as an orphan.
  std::set<std::string> adopting_;
  const std::shared_ptr<SlotOrder> slots_ = std::make_shared<SlotOrder>();
  const std::shared_ptr<VolumeSharing> sharing_;
  const std::shared_ptr<DataGuard> guard_;
  const std::shared_ptr<SharedNamespaces> namespaces_ = MakeSharedNamespaces();
  std::unique_ptr<StrayTasks> strays_;  // only during Restore
  bool refusing_ = false;
  bool leaving_ = false;
  bool compare_statuses_ = false;
  bool networks_told_ = false;
  std::vector<Function<void()>> when_ended_;
  std::optional<SteadyTime> shutdown_began_;
  std::map<std::string, Duration> stopping_;  // grace periods, by task id
  std::set<std::string> launching_;           // the tasks that start, and have no process yet
  std::unique_ptr<Timer> launch_timer_;
  bool alone_ = false;
  std::unique_ptr<Timer> alone_timer_;  // null during a session
};

}  // namespace swarm::agent
