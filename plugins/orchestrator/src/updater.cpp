#include "updater.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/canonical_bytes.h"
#include "base/task_times.h"
#include "conditions/reboot.h"
#include "conditions/task_status.h"
#include "model/service.h"
#include "slots/hostname.h"
#include "slots/standbys.h"
#include "slots/stops.h"
#include "succession.h"
#include "swarm/batch.h"
#include "swarm/store_errors.h"
#include "swarm/times.h"

namespace swarm::orchestrator {
namespace {

using UpdateState = pb::UpdateStatus;

constexpr Duration kDefaultMonitor = std::chrono::seconds(5);

// Its node has waited long enough for that port. The task runs on, but the update has failed.
bool StaysClosed(const Task& task) {
  return conditions::AwaitsPort(task.status.state, task.status.err);
}

bool IsUnhealthySinceStart(const Task& task) {
  return !IsTerminal(task.status.state) &&
         conditions::ReasonOfError(task.status.err) == conditions::TaskReason::kUnhealthySinceStart;
}

bool HasOutcome(const Task& task) { return ServingState(task) >= pb::RUNNING || StaysClosed(task); }

// Its node was removed or shut down. The task will be given up, which is no failure.
bool HasLostItsNode(const Task& task) {
  return task.status.state == pb::ORPHANED || conditions::EndedInReboot(task);
}

bool HasHadNode(const Task& task) { return task.status.state >= pb::ASSIGNED; }

// How far a task has got, and before that how far it is to get. What has ended got nowhere.
int Readiness(const Task& task) {
  if (IsTerminal(task.status.state)) return -1;
  return (task.desired_state == pb::RUNNING ? 1000 : 0) + static_cast<int>(ServingState(task));
}

void Prefer(TaskPtr& best, const TaskPtr& other) {
  if (!best || Readiness(*other) > Readiness(*best)) best = other;
}

std::string HostnameIn(const Slot& tasks) {
  TaskPtr furthest;
  for (const TaskPtr& task : tasks) {
    if (!slots::HostnameToInherit(*task).empty()) Prefer(furthest, task);
  }
  return furthest ? slots::HostnameToInherit(*furthest) : "";
}

pb::UpdateConfig DefaultConfig() {
  pb::UpdateConfig config;
  config.set_parallelism(1);
  return config;
}

// A restart brings no new code, so there is nothing to roll back. It is monitored only if the user
// has asked for that.
bool IsUnmonitoredRestart(const pb::Service& service, const pb::UpdateConfig& config) {
  if (!service.has_previous_spec() || config.has_monitor()) return false;
  pb::ServiceSpec before = service.previous_spec();
  before.mutable_task()->set_force_update(before.task().force_update() + 1);
  return SameContent(before, service.spec());
}

// A task of the slot that an earlier update or restart has told to stop, and that may still run.
TaskPtr StillStopping(const View& view, const std::string& service_id, const SlotKey& slot) {
  TaskPtr found;
  FindInSlot(view, service_id, slot, [&](const TaskPtr& task) {
    const pb::TaskState state = task->status.state;
    if (IsWanted(*task) || state < pb::STARTING || IsTerminal(state)) return true;
    const auto node = view.Get<pb::Node>(task->node_id);
    if (node && node->status().state() != pb::NodeStatus::DOWN) found = task;
    return !found;
  });
  return found;
}

}  // namespace

// A MessageDifferencer that treats NaN as equal compares each entry of a map with all others.
bool SameContent(const google::protobuf::Message& a, const google::protobuf::Message& b) {
  return base::CanonicalBytes(a) == base::CanonicalBytes(b);
}

Updater::Updater(UpdateTools tools, ServicePtr service, ClusterPtr cluster,
                 Function<void(const Updater*)> finished)
    : tools_(tools),
      service_(std::move(service)),
      cluster_(std::move(cluster)),
      id_(service_->id()),
      finished_(std::move(finished)),
      up_to_date_(service_) {}

bool Updater::Begin(const std::vector<Slot>& slots) {
  const auto state = service_->update_status().state();
  status_ = state;
  rolling_back_ = state == UpdateState::ROLLBACK_STARTED;

  is_through_ = state == UpdateState::COMPLETED || state == UpdateState::ROLLBACK_COMPLETED;
  began_ = ToTaskTime(service_->update_status().has_started_at()
                          ? ToWallTime(service_->update_status().started_at())
                          : tools_.context.Now());

  const ViewPtr view = tools_.context.Read();
  std::vector<std::string> surplus;
  Slot starting;  // up to date, but not serving
  bool awaits_port = false;
  for (const Slot& slot : slots) {
    Slot kept = slot.size() == 1 ? slot : WithoutSurplus(*view, slot, surplus);
    if (kept.size() == 1 && !up_to_date_(*kept[0], *view) && HasUsedItsAttempts(*view, *kept[0]))
      continue;
    if (kept.size() == 2) handing_over_.insert(SlotOf(*kept[0]));
    // The update has passed it by. The node's return leads here again.
    if (is_through_ && kept.size() == 2 && WaitsForSilentNode(*view, *kept[0])) continue;
    // The update has tolerated this failure, and must not count it again.
    if (is_through_ && kept.size() == 2 && StaysClosed(*kept[0])) {
      awaits_port = true;
      continue;
    }
    if (kept.size() > 1 || !up_to_date_(*kept[0], *view)) {
      pending_.push_back(std::move(kept));
    } else if (Serves(*kept[0])) {
      version_runs_ = true;
    } else {
      if (kept[0]->status.state < pb::ASSIGNED) additional_.insert(kept[0]->id);
      if (!is_through_) starting.push_back(kept[0]);
    }
  }
  OrderPending(*view);
  ShutDown(std::move(surplus));
  if (state == UpdateState::PAUSED || state == UpdateState::ROLLBACK_PAUSED ||
      (awaits_port && pending_.empty())) {
    stage_ = Stage::kPaused;
    pending_.clear();
    return !handing_over_.empty();
  }
  const bool is_under_way = state == UpdateState::UPDATING || rolling_back_;
  if (pending_.empty() && (!is_under_way || starting.empty())) {
    if (is_under_way) WriteCompleted();
    return false;
  }
  if (!service_->has_update_status()) WriteStarted();

  const pb::ServiceSpec& spec = service_->spec();
  const bool configured = rolling_back_ ? spec.has_rollback() : spec.has_update();
  config_ = !configured ? DefaultConfig() : rolling_back_ ? spec.rollback() : spec.update();
  delay_ = std::max(ToDuration(config_.delay()), Duration::zero());
  monitor_ = config_.has_monitor() ? ToDuration(config_.monitor()) : kDefaultMonitor;
  parallelism_ =
      config_.parallelism() == 0 ? std::numeric_limits<std::size_t>::max() : config_.parallelism();
  dirty_count_ = pending_.size() + starting.size();
  for (const TaskPtr& task : starting) {
    if (!over()) Resume(*view, *task);
  }
  Fill();
  // Tasks may have been waiting since before this leader.
  LookForWaitingLater();
  return true;
}

// Slots that were begun come first, and slots that serve come last. An outdated task without a node
// would take the room that the update makes, so it precedes the other tasks that do not serve.
void Updater::OrderPending(const View& view) {
  auto rest = std::stable_partition(pending_.begin(), pending_.end(),
                                    [](const Slot& slot) { return slot.size() == 2; });
  rest = std::stable_partition(rest, pending_.end(),
                               [](const Slot& slot) { return !HasHadNode(*slot[0]); });
  std::stable_partition(rest, pending_.end(),
                        [&view](const Slot& slot) { return !AnyServes(slot, view); });
}

// An update that goes on after failures is begun anew for the slots that it could not replace. That
// must not give a slot more or earlier attempts than the restart policy does.
TaskPtr Updater::LastFailedAttempt(const View& view, const SlotKey& key) {
  const pb::ServiceSpec& spec = service_->spec();
  const pb::UpdateConfig& config = rolling_back_ ? spec.rollback() : spec.update();
  if (config.failure_action() != pb::UpdateConfig::CONTINUE ||
      !service_->update_status().has_started_at()) {
    return nullptr;
  }
  const auto& started = service_->update_status().started_at();
  const TaskTime start{started.seconds(), started.nanos(), true};
  TaskPtr last;
  FindInSlot(view, id_, key, [&](const TaskPtr& task) {
    if (HasFailed(*task) && task->created_at >= (last ? last->created_at : start) &&
        up_to_date_(*task, view)) {
      last = task;
    }
    return true;
  });
  return last;
}

bool Updater::HasUsedItsAttempts(const View& view, const Task& old) {
  const TaskPtr last = LastFailedAttempt(view, SlotOf(old));
  if (!last || tools_.restarts.ShouldRestart(*last)) return false;
  return old.status.state == pb::RUNNING ||
         (IsWanted(old) && KeepsItsVersion(*service_, old, view));
}

void Updater::Keep(const pb::Service& service) {
  status_ = service.update_status().state();
  rolling_back_ = status_ == UpdateState::ROLLBACK_STARTED;
  // Cleared by an update that changed nothing: this one is still under way.
  if (!service.has_update_status()) WriteStarted();
}

// An update that begins before the one before it was through finds the tasks of several versions in
// one slot. One of them may be what is wanted now, another one serves until that runs; the others
// are in the way.
Slot Updater::WithoutSurplus(const View& view, const Slot& slot,
                             std::vector<std::string>& surplus) {
  // A drain is no update: its handover ends the task.
  Slot staying = slot;
  const bool is_one_version = std::ranges::all_of(
      slot, [&slot](const TaskPtr& task) { return task->spec_version == slot[0]->spec_version; });
  std::erase_if(staying, [&](const TaskPtr& task) {
    return IsDraining(*task, view) && (is_one_version || up_to_date_(*task, view));
  });
  if (staying.size() == 1 && (is_one_version || up_to_date_(*staying[0], view))) return staying;
  TaskPtr next;
  for (const TaskPtr& task : slot) {
    if (up_to_date_(*task, view)) Prefer(next, task);
  }
  TaskPtr old;
  for (const TaskPtr& task : slot) {
    if (task != next) Prefer(old, task);
  }
  const bool old_serves = old && (HasHadNode(*old) || (next && ServesUntil(*old, *next, view)));
  if (next && (Serves(*next) || !old_serves)) old = nullptr;
  Slot kept;
  if (next) kept.push_back(next);
  if (old) kept.push_back(old);
  for (const TaskPtr& task : slot) {
    if (task != next && task != old) surplus.push_back(task->id);
  }
  return kept;
}

void Updater::ShutDown(std::vector<std::string> task_ids) {
  if (task_ids.empty()) return;
  // One turn in the queue serves all that come until it begins.
  const bool queued = !to_shut_down_->empty();
  to_shut_down_->insert(to_shut_down_->end(), task_ids.begin(), task_ids.end());
  if (queued) return;
  tools_.queue.Add(
      id_, ServiceQueue::Kind::kUpdate,
      [wanted = to_shut_down_, id = id_, &context = tools_.context, &queue = tools_.queue,
       &writes = tools_.writes](Function<void()> release) mutable {
        const auto shut_down = [](Transaction& tx, const std::string& task_id) {
          return RaiseDesired(tx, task_id, pb::SHUTDOWN);
        };
        std::vector<std::string> ids = std::exchange(*wanted, {});
        const std::size_t count = ids.size();
        queue.Writes(id, count);
        writes.Batch(id, count, ForEach(std::move(ids), shut_down),
                     [id, logger = context.logger(),
                      release = std::move(release)](const Status& status) mutable {
                       if (!status.ok()) {
                         logger.Warn("cannot shut down the tasks of earlier updates",
                                     {{"service.id", id}, {"error", status.ToString()}});
                       }
                       release();
                     });
      });
}

void Updater::Fill() {
  if (over()) return;
  std::size_t free = FreeWorkers();
  if (free > 0 && !down_.empty()) {
    std::ranges::stable_partition(
        pending_, [this](const Slot& slot) { return down_.contains(SlotOf(*slot[0])); });
    down_.clear();
  }
  for (; free > 0 && !pending_.empty(); --free) {
    ready_.push_back(std::move(pending_.front()));
    pending_.pop_front();
    ++busy_;
  }
  if (ready_.empty()) {
    if (busy_ == 0 && pending_.empty() && !std::exchange(monitoring_, true)) AllDone();
    return;
  }
  if (std::exchange(start_queued_, true)) return;
  tools_.queue.Add(id_, ServiceQueue::Kind::kUpdate,
                   [weak = weak_from_this()](Function<void()> release) {
                     if (const auto self = weak.lock()) return self->StartSlots(std::move(release));
                     release();
                   });
}

// What is wanted in the slot now: tasks may have been restarted since the update began.
Slot Updater::WantedIn(const View& view, const SlotKey& key) const {
  Slot out;
  FindInSlot(view, id_, key, [&out](const TaskPtr& task) {
    if (IsWanted(*task)) out.push_back(task);
    return true;
  });
  return out;
}

// Null when what was to be replaced has changed meanwhile.
Updater::ActivePtr Updater::Plan(const View& view, const Slot& slot) {
  auto active = std::make_shared<Active>();
  active->key = SlotOf(*slot[0]);
  const Slot live = WantedIn(view, active->key);
  // Kept only to show why it ended; there is nothing to stop.
  const bool ended = slot.size() == 1 && slot[0]->desired_state > pb::RUNNING;
  if (live.empty() && !ended) return nullptr;
  handing_over_.erase(active->key);
  restarting_.erase(active->key);
  TaskPtr existing;
  for (const TaskPtr& task : live) {
    if (up_to_date_(*task, view)) Prefer(existing, task);
  }
  // With stop-first, a task that runs stays until its successor is ready.
  const bool started =
      existing && existing->desired_state == pb::RUNNING && !IsTerminal(existing->status.state);
  const bool hands_over = config_.order() != pb::UpdateConfig::START_FIRST && !started;
  TaskPtr staying;
  bool serves = false;
  for (const TaskPtr& task : live) {
    if (task == existing) continue;
    const bool restarts = existing && ServesUntil(*task, *existing, view);
    if (hands_over && !staying &&
        (restarts || (task->desired_state == pb::RUNNING && task->status.state == pb::RUNNING))) {
      staying = task;
      serves = true;
      continue;
    }
    active->old_ids.push_back(task->id);
    if (task->status.state <= pb::RUNNING) active->wait_for = task;
    // What never got to a node cannot serve meanwhile.
    serves |= restarts || (HasHadNode(*task) && !IsTerminal(task->status.state));
  }
  if (staying) active->wait_for = staying;
  if (!active->wait_for || active->wait_for->status.state < pb::STARTING) {
    if (TaskPtr stopping = StillStopping(view, id_, active->key)) {
      active->wait_for = std::move(stopping);
    }
  }
  const bool start_first = config_.order() == pb::UpdateConfig::START_FIRST && serves;
  const bool old_stays = start_first || staying;
  if (old_stays && existing && IsTerminal(existing->status.state)) {
    // About to be restarted: whichever runs in the end takes over.
    handing_over_.insert(active->key);
    active->old_ids.clear();
    active->new_id = existing->id;
    active->await = !HasFailed(*existing) || !(is_through_ || ToleratesFailures());
    active->old_stays = active->await;
    if (active->await) taking_over_.insert(existing->id);
    return active;
  }
  // Left by an updater of an earlier leader that was waiting for it.
  const bool on_its_way = existing && ServingState(*existing) < pb::RUNNING;
  active->create = !existing;
  if (active->create && KeepsHostnames(service_->spec(), tools_.data, view))
    active->hostname = HostnameIn(live.empty() ? slot : live);
  active->await = active->create || on_its_way;
  active->start_first = start_first && active->await;
  active->old_stays = old_stays && active->await;
  active->new_id = existing ? existing->id : tools_.context.NewId();
  if (active->await) taking_over_.insert(active->new_id);
  if (active->await && !serves) additional_.insert(active->new_id);
  const bool restarted =
      on_its_way && tools_.restarts.IsDelayed(existing->id) && LastFailedAttempt(view, active->key);
  if (!existing || (existing->desired_state < pb::RUNNING && !restarted))
    active->start_id = active->new_id;
  return active;
}

void Updater::StartSlots(Function<void()> release) {
  start_queued_ = false;
  if (over()) return release();
  const ViewPtr view = tools_.context.Read();
  const ServicePtr current = view->Get<pb::Service>(id_);
  auto slots = std::make_shared<std::vector<ActivePtr>>();
  // Each slot is two changes.
  for (std::size_t taken = 0; taken < kPortion / 2 && !ready_.empty(); ++taken) {
    const Slot slot = std::move(ready_.front());
    ready_.pop_front();
    if (ActivePtr active = current ? Plan(*view, slot) : nullptr) {
      slots->push_back(std::move(active));
    } else {
      tools_.context.logger().Warn("slot not updated: its tasks or its service are gone",
                                   {{"service.id", id_}});
      SlotDone();
    }
  }
  if (!ready_.empty()) Fill();
  if (slots->empty()) return release();
  auto replace = [id = id_, parts = tools_.parts.For(service_, cluster_),
                  now = ToTaskTime(tools_.context.Now())](Transaction& tx,
                                                          const ActivePtr& active) {
    const ServicePtr service = tx.Get<pb::Service>(id);
    if (!service || model::Of(*service).IsStopped()) return Status::Ok();
    for (const std::string& old : active->old_ids) {
      if (!active->start_first) SWARM_RETURN_IF_ERROR(RaiseDesired(tx, old, pb::SHUTDOWN));
    }
    if (!active->create) return Status::Ok();
    auto task = NewTask(*parts, active->new_id, id, active->key, true, now);
    slots::InheritHostname(active->hostname, task.get());
    return tx.CreateTask(std::move(task));
  };
  tools_.queue.Writes(id_, slots->size());
  tools_.writes.Batch(
      id_, 2 * slots->size(), ForEach(slots, std::move(replace)),
      [weak = weak_from_this(), slots, release = std::move(release)](Status status) mutable {
        const auto self = weak.lock();
        if (!self) return release();
        if (!status.ok()) {
          self->tools_.context.logger().Warn(
              "cannot store an update", {{"service.id", self->id_}, {"error", status.ToString()}});
        }
        // Trying again would fail again.
        const auto written = [&self](const ActivePtr& active) {
          return IsWritten(*self->tools_.context.Read(), *active);
        };
        if (!self->over() && status.cause() == Cause::kTooLarge &&
            !std::ranges::all_of(*slots, written)) {
          self->Pause(self->rolling_back_ ? UpdateState::ROLLBACK_PAUSED : UpdateState::PAUSED,
                      "update paused: a task is too large to be stored; make the service smaller");
        }
        self->Started(*slots);
        release();
      });
}

bool Updater::IsWritten(const View& view, const Active& active) {
  if (active.create) return view.GetTask(active.new_id) != nullptr;
  return active.start_first || std::ranges::none_of(active.old_ids, [&view](const std::string& id) {
           const TaskPtr old = view.GetTask(id);
           return old && IsWanted(*old);
         });
}

void Updater::Started(const std::vector<ActivePtr>& slots) {
  for (const ActivePtr& active : slots) {
    const TaskPtr task = tools_.context.Read()->GetTask(active->new_id);
    if (task && !active->start_id.empty()) {
      tools_.restarts.StartLater(id_, active->start_id, Duration::zero(),
                                 active->start_first ? nullptr : active->wait_for);
    }
    if (over()) {
      if (active->old_stays) handing_over_.insert(active->key);
      if (task && Serves(*task)) HandOver(*task);
      continue;
    }
    if (!task || !active->await) {
      SlotDone();
      continue;
    }
    Await(*task, active);
  }
}

// The task may have got there while the batch was under way, or its node been lost.
void Updater::Await(const Task& task, const ActivePtr& active) {
  waiting_[task.id] = active;
  last_awaited_[active->key] = task.id;
  if (!IsWanted(task)) return GivenUp(task.id);
  FollowPlacement(task);
  if (HasLostItsNode(task)) return;
  LimitUnhealthyStart(task);
  if (IsTerminal(task.status.state) || StaysClosed(task)) TaskEnded(task);
  if (!over() && HasOutcome(task) && waiting_.contains(task.id)) NewTaskRuns(task.id);
}

void Updater::FollowPlacement(const Task& task) {
  const bool own = taking_over_.contains(task.id);
  blocked_.erase(task.id);
  skippable_.erase(task.id);
  if (!IsWanted(task)) {
    additional_.erase(task.id);
  } else if (task.status.state >= pb::RUNNING) {
    surplus_ += additional_.erase(task.id);
    if (own && Serves(task) && !std::exchange(version_runs_, true))
      Later(Duration::zero(), &Updater::FollowAllPlacements);
  } else if (waiting_.contains(task.id) && WaitsForSilentNode(*tools_.context.Read(), task)) {
    handing_over_.insert(SlotOf(task));
    skippable_.insert(task.id);
  } else if (FindsNoNode(task)) {
    if (!own) additional_.insert(task.id);
    const auto awaited = waiting_.find(task.id);
    // A slot whose new task has lost its node stays busy until the new version serves elsewhere.
    const bool is_on_trial =
        !version_runs_ && AnyAttempt(*tools_.context.Read(), SlotOf(task), HasHadNode);
    if (awaited != waiting_.end() && !awaited->second->start_first && !awaited->second->old_stays &&
        !is_on_trial) {
      (additional_.contains(task.id) ? skippable_ : blocked_).insert(task.id);
    }
  }
  SkipSlotsWithoutNode();
}

// A dead machine must not hold up the other slots. But a new task that is lost while it starts
// keeps its slot busy, unless no other node can take it and the new version serves in another slot.
bool Updater::WaitsForSilentNode(const View& view, const Task& next) const {
  const auto is_kept = [&view](const TaskPtr& task) { return IsKept(*task, view); };
  if (!IsKept(next, view))
    return FindsNoNode(next) && std::ranges::any_of(WantedIn(view, SlotOf(next)), is_kept);
  // SlotsOnTrial covers global services.
  if (next.slot == 0 || is_through_) return true;
  bool cannot_move = model::RestartOf(*next.spec).never();
  (void)view.FindTasks(By::Slot(id_, next.slot), [&cannot_move](const TaskPtr& task) {
    cannot_move |= slots::IsStandby(*task) && FindsNoNode(*task);
    return !cannot_move;
  });
  return cannot_move && version_runs_;
}

void Updater::FollowAllPlacements() {
  const ViewPtr view = tools_.context.Read();
  Slot awaited;
  for (const auto& [id, active] : waiting_) {
    const TaskPtr task = view->GetTask(id);
    if (task && (FindsNoNode(*task) || IsKept(*task, *view))) awaited.push_back(task);
  }
  for (const TaskPtr& task : awaited) FollowPlacement(*task);
}

void Updater::OnKept(const Task& task) {
  if (over()) return;
  ReviewSlot(SlotOf(task));
  const auto awaited = last_awaited_.find(SlotOf(task));
  if (awaited == last_awaited_.end()) return;
  if (const TaskPtr next = tools_.context.Read()->GetTask(awaited->second)) FollowPlacement(*next);
}

void Updater::SkipSlotsWithoutNode() {
  // An update of which no task has ever run is not complete.
  if (version_runs_ || !pending_.empty()) {
    for (const std::string& id : std::exchange(skippable_, {})) {
      // Nothing was stopped or started, so there is no reason for the delay.
      if (waiting_.erase(id) > 0) FreeWorkerAfter(Duration::zero());
    }
  }
  while (surplus_ > 0 && !blocked_.empty()) {
    auto slot = blocked_.extract(blocked_.begin());
    if (waiting_.erase(slot.value()) == 0) continue;
    --surplus_;
    additional_.insert(std::move(slot));
    SlotDone();
  }
}

void Updater::OnTask(const Event& event) {
  if (stage_ == Stage::kOver) return;
  const Task& task = *event.task;
  if (event.change != Change::kRemove && Serves(task)) HandOver(task);
  if (over()) return;
  // Only the first task of a new slot is not held.
  if (event.change == Change::kCreate && task.desired_state == pb::RUNNING) {
    additional_.insert(task.id);
  }
  if (event.change != Change::kRemove) FollowPlacement(task);
  const bool has_stopped = event.old_task && Serves(*event.old_task) && IsWanted(*event.old_task) &&
                           !(Serves(task) && IsWanted(task));
  if (!pending_.empty() && (has_stopped || restarting_.contains(SlotOf(task))))
    ReviewSlot(SlotOf(task));
  if (!taking_over_.contains(task.id)) return;
  if (event.change == Change::kRemove) {
    if (waiting_.contains(task.id)) NewTaskRuns(task.id);
    return;
  }
  if (!IsWanted(task)) return GivenUp(task.id);
  if (FindsNoNode(task)) LookForWaitingLater();
  if (HasLostItsNode(task)) return;
  if (Serves(task)) Monitor(task.id);
  LimitUnhealthyStart(task);
  if (IsTerminal(task.status.state) || StaysClosed(task)) TaskEnded(task);
  if (!over() && HasOutcome(task) && waiting_.contains(task.id)) {
    NewTaskRuns(task.id);
  }
}

// A task that has run for longer than it is monitored cannot fail the update, so it is forgotten.
void Updater::Monitor(const std::string& task_id) {
  const SteadyTime now = tools_.context.SteadyNow();
  while (!monitored_.empty() && now - monitored_.front()->second > monitor_) {
    const auto oldest = monitored_.front();
    if (oldest->first == task_id || waiting_.contains(oldest->first)) break;
    taking_over_.erase(oldest->first);
    running_since_.erase(oldest);
    monitored_.pop_front();
  }
  const auto [since, added] = running_since_.try_emplace(task_id, now);
  if (added) monitored_.push_back(since);
}

// The slot's turn may be far off, or over because its new task failed and was restarted since; or
// the old one was, by an up-to-date one that is there before the new task is. Whichever runs first
// ends the others.
void Updater::HandOver(const Task& task) {
  // Given up with its node, and heard of once more.
  if (!IsWanted(task)) return;
  const SlotKey key = SlotOf(task);
  const auto last = last_awaited_.find(key);
  const bool other = last != last_awaited_.end() && last->second != task.id;
  const auto awaited = other ? waiting_.find(last->second) : waiting_.end();
  if (!handing_over_.contains(key) && awaited == waiting_.end()) return;
  const ViewPtr view = tools_.context.Read();
  if (!up_to_date_(task, *view)) return;
  ShutDown(OthersIn(*view, key, task.id));
  handing_over_.erase(key);
  if (awaited == waiting_.end()) return;
  // Its end is no failure; and the one that runs instead is watched in its place.
  taking_over_.erase(awaited->first);
  taking_over_.insert(task.id);
  waiting_.erase(awaited);
  SlotDone();
}

std::vector<std::string> Updater::OthersIn(const View& view, const SlotKey& key,
                                           const std::string& task_id) const {
  std::vector<std::string> out;
  for (const TaskPtr& other : WantedIn(view, key)) {
    if (other->id != task_id) out.push_back(other->id);
  }
  return out;
}

void Updater::NewTaskRuns(const std::string& task_id) {
  const auto found = waiting_.find(task_id);
  const ActivePtr active = found->second;
  const auto last = last_awaited_.find(active->key);
  if (last != last_awaited_.end() && last->second == task_id) last_awaited_.erase(last);
  waiting_.erase(found);
  if (!active->old_stays) return SlotDone();
  const ViewPtr view = tools_.context.Read();
  const TaskPtr task = view->GetTask(active->new_id);
  if (task && Serves(*task)) {
    ShutDown(OthersIn(*view, active->key, active->new_id));
  } else {
    handing_over_.insert(active->key);
  }
  SlotDone();
}

// A new task is to stop before anything went wrong with it: its node is lost or drained, say. That
// speaks neither for nor against the new version. The slot now waits for the task that was made in
// its place; nothing was if the restart policy forbids it.
void Updater::GivenUp(const std::string& task_id) {
  taking_over_.erase(task_id);
  const auto waiting = waiting_.extract(task_id);
  if (waiting.empty()) return;
  const ActivePtr active = waiting.mapped();
  const ViewPtr view = tools_.context.Read();
  TaskPtr next;
  for (const TaskPtr& task : WantedIn(*view, active->key)) {
    if (up_to_date_(*task, *view)) Prefer(next, task);
  }
  if (!next) return SlotDone();
  active->new_id = next->id;
  taking_over_.insert(next->id);
  // The room that is missing now was lost with the node, not by the update.
  if (!active->start_first) additional_.insert(next->id);
  Await(*next, active);
}

void Updater::Later(Duration delay, void (Updater::*then)()) {
  const std::uint64_t id = next_timer_++;
  timers_[id] = tools_.context.loop().After(delay, [weak = weak_from_this(), id, then] {
    const auto self = weak.lock();
    if (!self || self->over()) return;
    const auto method = then;
    const auto ended = self->timers_.extract(id);
    ((*self).*method)();
  });
}

void Updater::SlotDone() {
  if (!over()) FreeWorkerAfter(std::max(delay_, RestOfProbation()));
}

void Updater::FreeWorkerAfter(Duration delay) {
  if (delay > Duration::zero()) return Later(delay, &Updater::WorkerFree);
  if (freed_++ == 0) Later(delay, &Updater::WorkersFree);
}

void Updater::WorkersFree() {
  busy_ -= std::exchange(freed_, 0);
  Fill();
}

void Updater::WorkerFree() {
  --busy_;
  Fill();
}

void Updater::TaskEnded(const Task& task) {
  // A user's signal says nothing about the new version.
  if (slots::EndedBySignal(task)) return;
  if (task.status.state == pb::COMPLETE && model::Of(*service_).Value(option::kMayComplete)) return;
  if (config_.failure_action() == pb::UpdateConfig::CONTINUE || failed_.contains(task.id)) return;
  const auto since = running_since_.find(task.id);
  if (since != running_since_.end() && tools_.context.SteadyNow() - since->second > monitor_)
    return;
  failed_.insert(task.id);
  const float ratio = static_cast<float>(failed_.size()) / static_cast<float>(dirty_count_);
  if (ratio <= config_.max_failure_ratio()) return;
  const std::string reason = StaysClosed(task) || IsUnhealthySinceStart(task)
                                 ? " due to task " + task.id + ": " + task.status.err
                                 : " due to failure or early termination of task " + task.id;
  if (config_.failure_action() == pb::UpdateConfig::ROLLBACK && !rolling_back_) {
    RollBackOrPause(reason);
  } else if (config_.failure_action() == pb::UpdateConfig::ROLLBACK) {
    Pause(UpdateState::ROLLBACK_PAUSED, "rollback paused" + reason);
  } else {
    Pause(rolling_back_ ? UpdateState::ROLLBACK_PAUSED : UpdateState::PAUSED,
          "update paused" + reason);
  }
}

Duration Updater::TimeLeftToBecomeHealthy(const Task& task) const {
  const Duration age = tools_.context.Now() - base::BoundedTime(task.created_at);
  return std::max<Duration>(model::kTimeToBecomeHealthy, monitor_) - std::max(age, Duration());
}

void Updater::LimitUnhealthyStart(const Task& task) {
  if (config_.failure_action() == pb::UpdateConfig::ROLLBACK && IsUnhealthySinceStart(task) &&
      unhealthy_starts_.insert(task.id).second)
    Later(std::max(TimeLeftToBecomeHealthy(task), Duration()), &Updater::FailUnhealthyStarts);
}

void Updater::FailUnhealthyStarts() {
  const ViewPtr view = tools_.context.Read();
  for (const std::string& id : std::exchange(unhealthy_starts_, {})) {
    const TaskPtr task = view->GetTask(id);
    if (over() || !task || !IsWanted(*task) || !IsUnhealthySinceStart(*task)) continue;
    if (TimeLeftToBecomeHealthy(*task) > Duration::zero()) {
      LimitUnhealthyStart(*task);
      continue;
    }
    TaskEnded(*task);
    if (!over() && waiting_.contains(id)) NewTaskRuns(id);
  }
}

// No further slot is begun. But what was begun goes on to its end: a slot does not keep two tasks.
void Updater::Pause(pb::UpdateStatus::UpdateState state, std::string message) {
  WritePaused(state, std::move(message));
  stage_ = Stage::kPaused;
  pending_.clear();
  for (const auto& [id, active] : std::exchange(waiting_, {})) {
    if (active->old_stays) handing_over_.insert(active->key);
  }
}

void Updater::AllDone() {
  if (model::EndsWhenHealthy(service_->spec().task(), config_) ||
      IsUnmonitoredRestart(*service_, config_))
    return Later(Duration::zero(), &Updater::MonitoringOver);
  const Duration longer = delay_ + Duration(std::chrono::seconds(1));
  Later(delay_ >= monitor_ ? longer : monitor_, &Updater::MonitoringOver);
}

void Updater::MonitoringOver() {
  WriteCompleted();
  Finish();
}

void Updater::Finish() {
  stage_ = Stage::kOver;
  pending_.clear();
  tools_.context.loop().Post([self = shared_from_this()] { self->finished_(self.get()); });
}

void UpdateSupervisor::Update(const ServicePtr& service, const ClusterPtr& cluster,
                              const std::vector<Slot>& slots) {
  const std::string& id = service->id();
  if (const auto found = updaters_.find(id); found != updaters_.end()) {
    Updater& running = *found->second;
    if (!running.over() && SameContent(running.target().spec(), service->spec())) {
      running.Keep(*service);
      return;
    }
    running.Cancel();
    updaters_.erase(found);
  }
  auto updater =
      std::make_shared<Updater>(tools_, service, cluster, [this, id](const Updater* ended) {
        const auto found = updaters_.find(id);
        if (found == updaters_.end() || found->second.get() != ended) return;
        updaters_.erase(found);
        // Slots whose tasks changed under its hands were left out.
        tools_.reconcile(id);
      });
  if (updater->Begin(slots)) updaters_[id] = std::move(updater);
}

void UpdateSupervisor::Cancel(const std::string& service_id) {
  const auto found = updaters_.find(service_id);
  if (found == updaters_.end()) return;
  found->second->Cancel();
  updaters_.erase(found);
}

void UpdateSupervisor::OnKept(const Task& task) {
  if (const auto found = updaters_.find(task.service_id); found != updaters_.end())
    found->second->OnKept(task);
}

void UpdateSupervisor::OnTask(const Event& event) {
  const auto found = updaters_.find(event.task->service_id);
  if (found == updaters_.end()) return;
  const auto updater = found->second;
  updater->OnTask(event);
}

}  // namespace swarm::orchestrator
