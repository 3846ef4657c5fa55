#include "reaper.h"

#include <algorithm>
#include <utility>

#include "base/task_times.h"
#include "job_rules.h"
#include "model/service.h"
#include "service/limits.h"
#include "swarm/batch.h"

namespace swarm::orchestrator {
namespace {

constexpr std::size_t kBatch = 1000;
constexpr std::size_t kMostAtOnce = 2 * kBatch;
constexpr Duration kPause = std::chrono::milliseconds(250);

// Wanted by nobody and on no node.
bool Removable(const Task& task) {
  if (task.status.state >= pb::ORPHANED && task.service_id.empty()) return true;
  return task.desired_state == pb::REMOVE &&
         (task.status.state < pb::ASSIGNED || task.status.state >= pb::COMPLETE);
}

// History may go; what lives, or is about to, may not.
bool Historic(const Task& task) {
  return IsTerminal(task.status.state) || (task.status.state < pb::ASSIGNED && !IsWanted(task));
}

// Returns the task that began the slot's newest series of failures, or null. Its output has the
// cause, while its successors often fail only on what it has left behind.
TaskPtr FirstFailureOfSeries(Slot oldest_first) {
  // A task that has lived this long has ended the series before it.
  constexpr Duration kRecovered = std::chrono::minutes(10);
  std::erase_if(oldest_first, [](const TaskPtr& one) { return !IsTerminal(one->status.state); });
  TaskPtr first;
  auto task = std::find_if(oldest_first.rbegin(), oldest_first.rend(),
                           [](const TaskPtr& one) { return HasFailed(*one); });
  while (task != oldest_first.rend()) {
    const Task& later = **task;
    const WallTime created = base::BoundedTime(later.created_at);
    if (base::BoundedTime(TaskTimestamp(later)) >= created + kRecovered) break;
    if (++task == oldest_first.rend() || !HasFailed(**task)) break;
    if ((*task)->spec_version != later.spec_version) break;
    first = *task;
  }
  return first;
}

std::uint64_t MaxAttemptsOf(const pb::Service& service) {
  return model::RestartOf(service.spec().task()).max_attempts;
}

}  // namespace

void Reaper::OnScanned(const Task& task, const View& view) {
  if (Removable(task)) doomed_.insert(task.id);
  if (task.service_id.empty()) return;
  const auto [found, first] = scanned_.try_emplace(task.service_id);
  Scanned& scanned = found->second;
  if (const auto service = first ? view.Get<pb::Service>(task.service_id) : nullptr) {
    scanned.limit = LimitOf(service.get());
    scanned.slots = std::min(service->spec().replicated().replicas(), services::kMaxTasks);
  }
  if (Historic(task)) with_history_.insert(task.service_id);
  if (scanned.limit < 0) return;
  bool dirty = Historic(task);
  // Most slots have history, and few have too much.
  if (task.slot != 0 && task.slot <= scanned.slots) {
    if (scanned.tasks.size() <= task.slot) scanned.tasks.resize(task.slot + 1);
    dirty = ++scanned.tasks[task.slot] > scanned.limit;
  }
  if (dirty) dirty_.insert({task.service_id, SlotOf(task)});
}

void Reaper::AfterScan(const View& view) {
  scanned_.clear();
  std::erase_if(with_history_,
                [&view](const std::string& id) { return !view.Get<pb::Service>(id); });
  Arm(!doomed_.empty());
}

void Reaper::OnCluster(const pb::Cluster& cluster) {
  limit_ = cluster.spec().orchestration().task_history_retention_limit();
}

void Reaper::OnTask(const Event& event) {
  const Task& task = *event.task;
  if (event.change == Change::kRemove) return;
  // A task that has ended may be too old, and a new one may make another one so.
  if (Historic(task) && !task.service_id.empty()) with_history_.insert(task.service_id);
  const bool matters = event.change == Change::kCreate || Historic(task);
  if (matters && with_history_.contains(task.service_id)) {
    dirty_.insert({task.service_id, SlotOf(task)});
  }
  if (Removable(task)) doomed_.insert(task.id);
  Arm();
}

void Reaper::OnServiceUpdate(const Event& event, const View& view) {
  const auto* before = event.OldAs<pb::Service>();
  const auto& service = *event.As<pb::Service>();
  if (!before || MaxAttemptsOf(*before) == MaxAttemptsOf(service)) return;
  (void)view.FindTasks(By::Service(service.id()), [this](const TaskPtr& task) {
    if (Historic(*task)) dirty_.insert({task->service_id, SlotOf(*task)});
    return true;
  });
  Arm();
}

std::int64_t Reaper::LimitOf(const pb::Service* service) const {
  if (!service || ModeOf(*service) == Mode::kOther) return -1;
  const std::uint64_t attempts = MaxAttemptsOf(*service);
  // Only its last task shows that a slot is done, or has the logs of a stopped service.
  if (attempts == 0 && limit_ == 0 &&
      (model::Of(*service).IsStopped() || model::Of(*service).Value(option::kMayComplete) ||
       model::Of(*service).Value(option::kRunOnce)))
    return 1;
  if (attempts == 0) return limit_;
  return static_cast<std::int64_t>(std::min(attempts, services::kMaxHistory)) + 1;
}

void Reaper::Arm(bool at_once) {
  const std::size_t size = dirty_.size() + doomed_.size();
  if (size == 0 || writing_) return;
  const bool now = at_once || size > kBatch;
  if (timer_ && (immediate_ || !now)) return;
  immediate_ = now;
  timer_ = context_.loop().After(now ? Duration::zero() : kPause, [this] { Tick(); });
}

void Reaper::Tick() {
  const auto ended = std::exchange(timer_, nullptr);
  immediate_ = false;
  const ViewPtr view = context_.Read();
  for (std::size_t i = 0; i < kMostAtOnce && !dirty_.empty(); ++i) {
    Trim(*view, dirty_.extract(dirty_.begin()).value());
  }
  std::vector<std::string> ids;
  while (ids.size() < kMostAtOnce && !doomed_.empty()) {
    ids.push_back(std::move(doomed_.extract(doomed_.begin()).value()));
  }
  Delete(std::move(ids));
  Arm();
}

void Reaper::Trim(const View& view, const DirtySlot& dirty) {
  const auto service = view.Get<pb::Service>(dirty.service_id);
  if (!service) Forget(dirty.service_id);
  const std::int64_t limit = LimitOf(service.get());
  if (limit < 0) return;
  const Mode mode = ModeOf(*service);
  Slot tasks;
  // Slot 0 of a replicated job is noted with the nodes of its tasks, as if it was a global one's.
  const SlotKey slot = mode == Mode::kReplicatedJob ? SlotKey{dirty.slot.number, ""} : dirty.slot;
  FindInSlot(view, dirty.service_id, slot, [&tasks](const TaskPtr& task) {
    tasks.push_back(task);
    return true;
  });
  if (IsJob(mode)) {
    for (const TaskPtr& task : JobHistoryBeyond(*service, tasks, limit)) doomed_.insert(task->id);
    return;
  }
  auto excess = static_cast<std::int64_t>(tasks.size()) - limit;
  if (excess <= 0) return;
  std::stable_sort(tasks.begin(), tasks.end(), [](const TaskPtr& a, const TaskPtr& b) {
    return TaskTimestamp(*a) < TaskTimestamp(*b);
  });
  // Where nothing is wanted any more, the last one tells that nothing is to be made again; a task
  // that its lost node still has must not push it out.
  const bool wanted =
      std::any_of(tasks.begin(), tasks.end(), [](const TaskPtr& task) { return IsWanted(*task); });
  const TaskPtr kept = wanted || limit == 0 ? nullptr : LastOf(*service, tasks, view);
  // The next task and the newest failure come first. With a limit on attempts, a new leader counts
  // the restarts by the newest tasks.
  const bool has_room = limit > 2 && MaxAttemptsOf(*service) == 0;
  const TaskPtr cause = has_room ? FirstFailureOfSeries(tasks) : nullptr;
  // It goes last.
  std::ranges::stable_partition(tasks, [&cause](const TaskPtr& task) { return task != cause; });
  for (const TaskPtr& task : tasks) {
    if (excess <= 0) break;
    if (Historic(*task) && task != kept) {
      doomed_.insert(task->id);
      --excess;
    }
  }
}

void Reaper::Delete(std::vector<std::string> task_ids) {
  if (task_ids.empty()) return;
  const auto remove = [](Transaction& tx, const std::string& id) {
    const TaskPtr task = tx.GetTask(id);
    // It cannot have come back to life, but a node may just have got it.
    const bool unused = task && (Removable(*task) || Historic(*task));
    return unused ? tx.Delete(Table::kTask, id) : Status::Ok();
  };
  writing_ = true;
  context_.Batch(ForEach(std::move(task_ids), remove), [this](const Status& status) {
    if (!status.ok())
      context_.logger().Warn("cannot delete old tasks", {{"error", status.ToString()}});
    writing_ = false;
    Arm();
  });
}

}  // namespace swarm::orchestrator
