// Brings the tasks of one service to its current specification, a few at a time, and watches
// whether the new ones live.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "audit/author.h"
#include "restart_supervisor.h"
#include "service_data/catalog.h"
#include "service_queue.h"
#include "swarm/component.h"
#include "task_rules.h"
#include "task_writes.h"

namespace swarm::orchestrator {

// Unlike MessageDifferencer::Equals, it finds a failure ratio that is not a number equal to itself.
bool SameContent(const google::protobuf::Message& a, const google::protobuf::Message& b);

// Whether the scheduler has looked for a node in vain.
inline bool FindsNoNode(const Task& task) {
  return task.status.state == pb::PENDING && !task.status.err.empty();
}

// What updaters use. Borrowed; outlives them.
struct UpdateTools {
  ComponentContext& context;
  PartsCache& parts;
  RestartSupervisor& restarts;
  ServiceQueue& queue;
  TaskWrites& writes;
  const service_data::Catalog& data;
  std::function<void(const std::string& service_id)> reconcile;
  audit::Author author;
};

// Threading: [loop].
class Updater : public std::enable_shared_from_this<Updater> {
 public:
  // `finished` is called once, from a callback of the loop, never inside Begin.
  Updater(UpdateTools tools, ServicePtr service, ClusterPtr cluster,
          Function<void(const Updater*)> finished);

  // False when there is nothing to do; then `finished` is not called.
  bool Begin(const std::vector<Slot>& slots);
  // Goes on for a later version of the service that asks for the same.
  void Keep(const pb::Service& service);
  // Stops at once; tasks it made stay.
  void Cancel() { stage_ = Stage::kOver; }
  // Another one may begin in its place.
  bool over() const { return stage_ != Stage::kReplacing; }
  const pb::Service& target() const { return *service_; }
  void OnTask(const Event& event);
  // The task's node has fallen silent, or the task is a standby that finds no node.
  void OnKept(const Task& task);

 private:
  enum class Stage : unsigned char {
    kReplacing,
    kPaused,  // only ends what serves where a task that is on its way gets there
    kOver,
  };
  // One slot being updated.
  struct Active {
    SlotKey key;
    std::vector<std::string> old_ids;
    std::string new_id;        // the task that takes over
    std::string hostname;      // which that task inherits; may be empty
    bool create = false;       // it does not exist yet
    bool await = false;        // the slot is done once it runs
    bool start_first = false;  // and only then the old ones are stopped
    bool old_stays = false;    // one serves until then, or until a handover stops it
    std::string start_id;      // what is held back and to be started; empty: nothing
    TaskPtr wait_for;          // whose end it waits for
  };
  using ActivePtr = std::shared_ptr<Active>;

  // updater_limit.cpp
  bool ToleratesFailures() const;
  // Whether the slot has had a task of this update that `fits`.
  bool AnyAttempt(const View& view, const SlotKey& key, bool (*fits)(const Task&));
  // Counts the slot of an up-to-date task as busy until the task serves.
  void Resume(const View& view, const Task& task);
  // Notes whether a slot that is not being updated has stopped serving, or serves again.
  void ReviewSlot(const SlotKey& key);
  std::size_t SlotsOnTrial();
  // How long a slot that is done still counts, because the new version has only just started.
  Duration RestOfProbation();
  // How many further slots may be begun now.
  std::size_t FreeWorkers();
  void FillAgain();

  // updater.cpp
  void OrderPending(const View& view);
  TaskPtr LastFailedAttempt(const View& view, const SlotKey& key);
  bool HasUsedItsAttempts(const View& view, const Task& old);
  // What is wanted now, if it is there, and then what serves until it runs, if that is needed.
  Slot WithoutSurplus(const View& view, const Slot& slot, std::vector<std::string>& surplus);
  void ShutDown(std::vector<std::string> task_ids);
  void Fill();
  void StartSlots(Function<void()> release);
  void Later(Duration delay, void (Updater::*then)());
  Slot WantedIn(const View& view, const SlotKey& key) const;
  std::vector<std::string> OthersIn(const View& view, const SlotKey& key,
                                    const std::string& task_id) const;
  ActivePtr Plan(const View& view, const Slot& slot);
  void Started(const std::vector<ActivePtr>& slots);
  void HandOver(const Task& task);
  void NewTaskRuns(const std::string& task_id);
  void GivenUp(const std::string& task_id);
  void Await(const Task& task, const ActivePtr& active);
  void FollowPlacement(const Task& task);
  void FollowAllPlacements();
  bool WaitsForSilentNode(const View& view, const Task& next) const;
  void SkipSlotsWithoutNode();
  void SlotDone();
  void FreeWorkerAfter(Duration delay);
  void WorkerFree();
  void WorkersFree();
  void Monitor(const std::string& task_id);
  // Whether the changes of the slot are in the store.
  static bool IsWritten(const View& view, const Active& active);
  void MonitoringOver();
  void TaskEnded(const Task& task);
  // A task that was never healthy keeps running. With `failure_action: rollback`, it counts as
  // failed once its time is over.
  Duration TimeLeftToBecomeHealthy(const Task& task) const;
  void LimitUnhealthyStart(const Task& task);
  void FailUnhealthyStarts();
  void AllDone();
  void Finish();
  void Pause(pb::UpdateStatus::UpdateState state, std::string message);

  // updater_status.cpp
  void WriteStarted();
  void WriteCompleted();
  // While new tasks find no node, the status says so. That may last.
  void LookForWaitingLater();
  void TellWhoWaits();
  void WritePaused(pb::UpdateStatus::UpdateState state, std::string message);
  void RollBackOrPause(const std::string& reason);
  void WriteRollback(const std::string& reason);
  void WriteOwn(Function<Status(pb::Service&)> edit, std::string rollback_reason = {});
  // Queues a change of the service object; skipped when it is gone. A change with a
  // `rollback_reason` goes into the audit log.
  void WriteService(Function<Status(pb::Service&)> edit, std::string rollback_reason = {});

  const UpdateTools tools_;
  const ServicePtr service_;
  const ClusterPtr cluster_;
  const std::string id_;
  Function<void(const Updater*)> finished_;
  UpToDate up_to_date_;
  pb::UpdateConfig config_;
  Duration delay_{};
  Duration monitor_{};
  bool rolling_back_ = false;
  // The update has completed before, and now returns to the slots that it had to pass by.
  bool is_through_ = false;
  TaskTime began_;
  std::optional<SteadyTime> first_done_at_;
  pb::UpdateStatus::UpdateState status_ = pb::UpdateStatus::UNKNOWN;  // that it stands for

  Stage stage_ = Stage::kReplacing;
  std::deque<Slot> pending_;
  std::deque<Slot> ready_;  // to be written by StartSlots
  bool start_queued_ = false;
  // Shared with the work in the queue, which goes on if this update ends.
  const std::shared_ptr<std::vector<std::string>> to_shut_down_ =
      std::make_shared<std::vector<std::string>>();
  std::size_t parallelism_ = 0;
  std::size_t busy_ = 0;   // slots under way, delays included
  std::size_t freed_ = 0;  // of those, the ones that are done and have no delay
  std::size_t dirty_count_ = 0;
  // Slots that do not serve. Those with the new version count as busy. Those with an earlier
  // version are updated next, because that takes no further replica out of service.
  std::set<SlotKey> restarting_;
  std::set<SlotKey> down_;
  bool will_fill_ = false;
  bool monitoring_ = false;                             // all slots are done
  std::unordered_map<std::string, ActivePtr> waiting_;  // new tasks not yet running
  std::map<SlotKey, std::string> last_awaited_;  // finds those by slot; may name one that runs
  std::unordered_set<std::string> taking_over_;  // new tasks, until their monitoring ends
  // Where an up-to-date task is on its way, but not awaited, and others serve until it runs.
  std::set<SlotKey> handing_over_;
  using RunningSince = std::map<std::string, SteadyTime>;
  RunningSince running_since_;
  std::deque<RunningSince::iterator> monitored_;  // the same, oldest first
  std::set<std::string> failed_;
  std::set<std::string> unhealthy_starts_;

  // A slot whose new task finds no node holds the update up only if the service has lost a running
  // task by that. Otherwise a version that fits nowhere would stop all tasks.
  std::set<std::string> additional_;  // tasks that take the place of none that served
  std::size_t surplus_ = 0;          // how many of them have started, less the slots skipped for it
  std::set<std::string> blocked_;    // awaited, without a node, and not additional
  std::set<std::string> skippable_;  // awaited, without a node, and additional
  bool version_runs_ = false;        // a task of this version has run

  bool will_look_ = false;  // for tasks that find no node
  std::map<std::uint64_t, std::unique_ptr<Timer>> timers_;
  std::uint64_t next_timer_ = 0;
};

// One updater for each service. Threading: [loop].
class UpdateSupervisor {
 public:
  explicit UpdateSupervisor(UpdateTools tools) : tools_(tools) {}
  // Begins an update of the slots to the service's specification, unless one to the same
  // specification is under way.
  void Update(const ServicePtr& service, const ClusterPtr& cluster, const std::vector<Slot>& slots);
  void Cancel(const std::string& service_id);
  void OnTask(const Event& event);
  // The task's node has fallen silent, or the task is a standby that finds no node.
  void OnKept(const Task& task);

 private:
  const UpdateTools tools_;
  std::unordered_map<std::string, std::shared_ptr<Updater>> updaters_;
};

}  // namespace swarm::orchestrator
