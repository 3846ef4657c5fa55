#include "task_counts/verdict.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstring>
#include <set>
#include <utility>

#include "access/task_error.h"
#include "conditions/task_status.h"
#include "constraint/constraint.h"
#include "jobs/scheduled.h"
#include "mesh/ports.h"
#include "model/service.h"
#include "service/up_to_date.h"
#include "slots/standbys.h"
#include "swarm/times.h"
#include "task_counts/tally.h"

namespace swarm::task_counts {
namespace {

constexpr std::array kStateNames = {"failing",  "paused",  "degraded", "updating",
                                    "starting", "running", "complete", "stopped"};

// How many of a service's newest failed tasks are examined.
constexpr std::size_t kMaxFailuresRead = 8;
// The higher limit that applies if the service lacks tasks and no task is starting, because an
// older failure may then be the cause.
constexpr std::size_t kMaxFailuresReadIfStalled = 1000;
// A slot is in a crash loop if it has three failures within kCrashLoopSeconds, or two of which the
// last is at most kLastFailureSeconds old.
constexpr std::int64_t kCrashLoopSeconds = 600;
constexpr std::int64_t kLastFailureSeconds = 120;
// A crash loop is over once a task has run this long. After three failures, the task must run this
// much longer than the last failed task did. Otherwise a loop whose tasks crash only after a while
// would seem to be over most of the time.
constexpr std::int64_t kStableSeconds = 45;

bool HasFailed(pb::TaskState state, const model::Workload& task, const pb::Endpoint& endpoint) {
  if (state != pb::COMPLETE) return state == pb::FAILED || state == pb::REJECTED;
  const model::Restart restart = task.restart();
  if (task.IsJob() || restart.may_complete) return false;
  const bool is_server = model::HasHealthCheck(task.task()) || !endpoint.ports().empty() ||
                         !mesh::MeshPortsOf(endpoint).empty();
  return is_server || restart.Follows(state);
}

std::string ReasonOf(const Task& task) {
  if (!task.status.err.empty()) return access::ErrorWithoutValues(task.status.err, task);
  return task.status.state == pb::COMPLETE ? kEndsUnasked
                                           : "a task failed without an error message";
}

// Splits a crashed task's error into "keeps crashing (exit code 1)" and whatever else it says.
std::pair<std::string, std::string> DescribeCrashLoop(const std::string& error) {
  const auto exit = conditions::ExitOf(error);
  if (!exit) return {"keeps crashing", error};
  return {"keeps crashing (exit code " + std::to_string(exit->code) + ")",
          std::string(exit->details)};
}

// A summary of all tasks in the slot of a failed task.
struct SlotHistory {
  bool recovered = false;    // a later task runs or has completed
  bool live = false;         // some task runs or is starting
  std::int64_t uptime = -1;  // the longest time that a task has run, in seconds
  bool waits = false;        // a task is starting
  int recent_failures = 0;
};

class Judgement {
 public:
  Judgement(const pb::Service& service, const Tally& tally, const View& view, WallTime now)
      : service_(service),
        running_(tally.running()),
        tasks_(tally.OfService(service.id())),
        view_(view),
        now_(ToTaskTime(now).seconds),
        is_job_(model::Of(service).IsJob()),
        is_global_(model::Of(service).IsGlobal()) {
    counts().running = tally.running().OfService(service.id());
  }

  Verdict Decide() && {
    if (model::Of(service_).IsStopped()) {
      out_.state = out_.progress = State::kStopped;
      return std::move(out_);
    }
    is_job_ ? CountJob() : CountService();
    // A one-off job's failure is the exit code of a user's command, and no problem of the cluster.
    if (model::Of(service_).IsOneOff()) {
      out_.state = tasks_.live == 0 && !tasks_.failed.empty() ? State::kStopped : Progress();
      out_.progress = out_.state;
      return std::move(out_);
    }
    FindFailure();
    FindUnreadyTask();
    if (!out_.given_up) FindStoppedSlot();
    if (!out_.task) FindSlotOnUnreachableNode();
    if (!is_job_) {
      const std::uint64_t served = counts().running + (is_global_ ? 0 : counts().completed);
      counts().missing = counts().wanted - std::min(counts().wanted, served);
    }
    out_.progress = Progress();
    out_.state = out_.task ? State::kFailing : out_.progress;
    if (!out_.task) out_.task = FirstFailureOfUpdate();
    if (IsPaused() && NeedsAttention(out_.state)) ExplainPause();
    return std::move(out_);
  }

 private:
  Counts& counts() { return out_.counts; }

  void CountJob() {
    if (jobs::AwaitsFirstRun(service_)) return;
    counts().waiting = tasks_.waiting;
    counts().completed = tasks_.Statuses(service_.job_status().job_iteration().index()).completed;
    counts().wanted = is_global_ ? NodesWithLiveTasks() + counts().completed
                                 : service_.spec().replicated_job().total_completions();
  }

  void CountService() {
    counts().waiting = tasks_.waiting;
    counts().wanted = is_global_ ? NodesWithLiveTasks() : service_.spec().replicated().replicas();
    counts().completed = tasks_.completed_slots.size();
    if (!is_global_) {
      // An update restarts completed slots, so only slots without a live task count as completed.
      const std::uint64_t idle = counts().wanted - std::min(counts().wanted, tasks_.live);
      counts().completed = std::min(counts().completed, idle);
    }
    for (const auto& [version, definition] : tasks_.definitions) {
      if (services::IsUpToDate(service_, *definition.example, nullptr)) continue;
      all_current_ = false;
      if (!DiffersOnlyInPlacement(*definition.example)) counts().outdated += definition.running;
    }
  }

  // Counts only nodes that are up. A global service's task on an unreachable node does not count as
  // missing, because no other node can take it.
  std::uint64_t NodesWithLiveTasks() {
    if (tasks_.live == counts().running) return tasks_.live_by_node.size();
    const auto is_up = [this](const auto& node) { return running_.IsUp(node.first); };
    return static_cast<std::uint64_t>(std::ranges::count_if(tasks_.live_by_node, is_up));
  }

  // Whether the task would be up to date if it had the service's current placement. Such a task
  // stays if its node meets the new constraints. Only one example task per definition is examined,
  // so the nodes are not checked, and none of these tasks is counted as outdated.
  bool DiffersOnlyInPlacement(Task task) const {
    auto spec = std::make_shared<pb::TaskSpec>(*task.spec);
    *spec->mutable_placement() = service_.spec().task().placement();
    task.spec = std::move(spec);
    return services::IsUpToDate(service_, task, nullptr);
  }

  std::int64_t AgeOf(const Task& task) const {
    return now_ - std::min(std::max<std::int64_t>(TaskTimestamp(task).seconds, 0), now_);
  }

  // Whether the task belongs to the service's current definition, or to a job's current iteration.
  // The failures of other tasks say nothing about the current tasks.
  bool IsCurrent(const Task& task) const {
    if (is_job_)
      return IterationOf(task).value_or(0) == service_.job_status().job_iteration().index();
    return services::IsUpToDate(service_, task, view_.Get<pb::Node>(task.node_id).get());
  }

  // A global service has no slot on a node that is gone, drained, or does not suit it any more.
  bool HasSlotOn(const std::string& node_id) const {
    const auto node = view_.Get<pb::Node>(node_id);
    if (!node || node->status().state() == pb::NodeStatus::DOWN ||
        node->spec().availability() == pb::NodeSpec::DRAIN) {
      return false;
    }
    const auto constraints = constraint::Parse(service_.spec().task().placement().constraints());
    return !constraints.ok() || constraint::Match(*constraints, *node);
  }

  SlotHistory HistoryOf(const Task& failed) const {
    SlotHistory out;
    const By by = is_global_ ? By::Node(failed.node_id) : By::Slot(service_.id(), failed.slot);
    (void)view_.FindTasks(by, [&](const TaskPtr& task) {
      if (task->service_id != service_.id()) return true;
      out.live = out.live || IsLive(*task);
      out.waits = out.waits || IsWaiting(*task);
      if (IsLive(*task) && task->status.state == pb::RUNNING && IsCurrent(*task))
        out.uptime = std::max(out.uptime, AgeOf(*task));
      if (task_counts::HasFailed(*task)) {
        if (AgeOf(*task) <= kCrashLoopSeconds && IsCurrent(*task)) ++out.recent_failures;
      } else if (task->created_at > failed.created_at ||
                 (task->created_at == failed.created_at && task->id != failed.id)) {
        const pb::TaskState state = task->status.state;
        out.recovered = out.recovered || state == pb::COMPLETE || state == pb::RUNNING;
      }
      return true;
    });
    return out;
  }

  // Makes this task the reason for the verdict, unless another task already is.
  void Blame(const TaskPtr& task, bool in_loop = false) {
    if (out_.task) return;
    out_.task = task;
    out_.reason = ReasonOf(*task);
    // A rejected task has never started, for example because its image is missing.
    if (!in_loop || task->status.state == pb::REJECTED) return;
    const auto [summary, rest] = DescribeCrashLoop(out_.reason);
    out_.crash_loop = summary;
    out_.reason = rest.empty() ? summary : summary + ": " + rest;
  }

  // Whether a slot may lack a task. This is always true for a global service, whose counts do not
  // show the nodes that lack a task.
  bool HasEmptySlot() { return is_global_ || tasks_.live + counts().completed < counts().wanted; }

  void FindFailure() {
    if (!tasks_.unplaced.empty()) Blame(*tasks_.unplaced.begin());
    // An update that continues after failures completes even if it could not replace some tasks.
    // It has then given up on those outdated tasks, so they count as missing.
    const bool given_up = service_.update_status().state() == pb::UpdateStatus::COMPLETED;
    const std::uint64_t reached = is_job_ ? counts().completed : counts().running;
    // A global service always counts as lacking tasks: only its failures show which nodes have
    // none.
    const bool lacks =
        is_global_ || reached < counts().wanted || (given_up && counts().outdated > 0);
    std::set<std::pair<std::uint64_t, std::string>> slots;
    const bool is_stalled =
        !is_global_ && HasEmptySlot() && (is_job_ ? tasks_.live : tasks_.waiting) == 0;
    std::size_t read = 0;
    for (const TaskPtr& task : tasks_.failed) {
      if (read++ >= (is_stalled && !out_.given_up ? kMaxFailuresReadIfStalled : kMaxFailuresRead))
        break;
      if (!lacks && (is_job_ || AgeOf(*task) > kCrashLoopSeconds)) break;
      if (!IsCurrent(*task) || (is_global_ && !HasSlotOn(task->node_id))) continue;
      // Ignore a failed standby if the task that it was to replace serves again.
      if (!lacks && slots::WasStandby(*task)) continue;
      if (slots.emplace(task->slot, is_global_ ? task->node_id : "").second) JudgeSlot(task, lacks);
    }
  }

  void FindUnreadyTask() {
    std::size_t read = 0;
    for (const TaskPtr& task : tasks_.unready) {
      if (read++ == kMaxFailuresRead) return;
      if (!IsCurrent(*task) || !running_.IsUp(task->node_id)) continue;
      out_.unready = task;
      return Blame(task);
    }
  }

  void FindStoppedSlot() {
    if (!HasEmptySlot()) return;
    std::size_t read = 0;
    for (const TaskPtr& task : tasks_.stopped) {
      if (read++ == kMaxFailuresRead) return;
      if (!IsCurrent(*task) || (is_global_ && !HasSlotOn(task->node_id))) continue;
      if (const SlotHistory slot = HistoryOf(*task); slot.live || slot.recovered) continue;
      if (is_global_) ++counts().wanted;
      out_.given_up = task;
      if (out_.task) return;
      out_.task = task;
      out_.reason =
          "a task was lost with its node, and its restart policy allows no replacement: " +
          RestartHint();
      return;
    }
  }

  void FindSlotOnUnreachableNode() {
    const bool runs_once = model::Of(service_).restart().never();
    if (is_global_ || tasks_.live <= counts().running || !(runs_once || is_job_)) return;
    (void)view_.ForEach<pb::Node>(By::All(), [&](const pb::Node& node) {
      if (!(runs_once ? slots::KeepsTasks(node) : slots::IsInMassLoss(node))) return true;
      (void)view_.FindTasks(By::Node(node.id()), [this](const TaskPtr& task) {
        if (task->service_id == service_.id() && IsLive(*task) && IsCurrent(*task))
          out_.task = task;
        return !out_.task;
      });
      if (!out_.task) return true;
      const std::string& name = node.description().hostname();
      out_.reason =
          "node " + name +
          " is unreachable, and its task may still run: bring the node back, or if it is off, " +
          (is_job_ ? "run `swarmctl node drain " + name + "`" : RestartHint());
      return false;
    });
  }

  std::string RestartHint() const {
    return "run `swarmctl service restart " + service_.spec().annotations().name() + "`";
  }

  // Updates the verdict from the history of one slot, whose newest failed task is `last`. `lacks`
  // says whether the service may have fewer tasks than it wants.
  void JudgeSlot(const TaskPtr& last, bool lacks) {
    const SlotHistory slot = HistoryOf(*last);
    const int loop_threshold = AgeOf(*last) <= kLastFailureSeconds ? 2 : 3;
    const std::int64_t lifetime = std::clamp<std::int64_t>(
        now_ - AgeOf(*last) - std::max<std::int64_t>(last->created_at.seconds, 0), 0,
        kCrashLoopSeconds);
    const bool stable = slot.uptime >= kStableSeconds + (slot.recent_failures > 2 ? lifetime : 0);
    // `done` means that any crash loop is over. A stable task ends the loop even if it is older
    // than the failed tasks. For example, a task keeps serving during a drain while its successors
    // fail, and then the drain is cancelled.
    const bool done = (slot.recovered && !slot.live) || (stable && !slot.waits);
    if (slot.recent_failures >= loop_threshold && !done) Blame(last, /*in_loop=*/true);
    // While a task of an earlier definition serves the slot, report the pause and not the failure.
    const bool served = IsPaused() && counts().running >= counts().wanted && slot.live;
    if (slot.recovered || !lacks || served) return;
    Blame(last);
    if (slot.live) return;
    if (is_global_) ++counts().wanted;
    const bool was_done = tasks_.completed_slots.contains({last->slot, ""});
    if (!is_global_ && was_done && counts().completed > 0) --counts().completed;
    // The desired state SHUTDOWN shows that the orchestrator has handled the failure. If the slot
    // is still empty then, the restart policy has given the slot up.
    if (!out_.given_up && last->desired_state == pb::SHUTDOWN && HasEmptySlot())
      out_.given_up = last;
  }

  bool IsPaused() const {
    const auto update = service_.update_status().state();
    return update == pb::UpdateStatus::PAUSED || update == pb::UpdateStatus::ROLLBACK_PAUSED;
  }

  State Progress() {
    const Counts& have = counts();
    const auto update = service_.update_status().state();
    const bool reached = is_job_ ? have.completed >= have.wanted : have.missing == 0;
    // Tasks on nodes that are down cannot change, so they must not keep the service "updating".
    const std::uint64_t started = tasks_.live - tasks_.waiting;
    const std::uint64_t unreachable = started - std::min(started, have.running);
    // The task that paused an update is restarted. If it was the last task to be replaced, the
    // service is fully updated despite the pause.
    if (IsPaused() && !(reached && all_current_)) return State::kPaused;
    if (update == pb::UpdateStatus::UPDATING || update == pb::UpdateStatus::ROLLBACK_STARTED ||
        (!service_.has_update_status() && have.outdated > unreachable)) {
      return State::kUpdating;
    }
    if (have.wanted == 0 && have.completed == 0) return State::kStopped;
    if (tasks_.awaiting_port > unreachable) return State::kStarting;
    if (have.running > 0 && (reached || is_job_)) return State::kRunning;
    return reached ? State::kComplete : State::kStarting;
  }

  // Returns the earliest task that failed in the last update, because later failures are often its
  // consequences.
  TaskPtr FirstFailureOfUpdate() const {
    if (!service_.update_status().has_started_at()) return nullptr;
    const auto& started = service_.update_status().started_at();
    const TaskTime start{started.seconds(), started.nanos(), true};
    auto next = tasks_.failed.lower_bound(start);
    for (std::size_t read = 0; read < kMaxFailuresRead && next != tasks_.failed.begin(); ++read) {
      if ((*--next)->created_at >= start) return *next;
    }
    return nullptr;
  }

  void ExplainPause() {
    const pb::UpdateStatus& update = service_.update_status();
    if (out_.reason.empty()) out_.reason = out_.task ? ReasonOf(*out_.task) : update.message();
    const char* what = update.state() == pb::UpdateStatus::PAUSED ? "update" : "rollback";
    out_.reason = std::string("the ") + what + " is paused: " + out_.reason;
    out_.crash_loop.clear();
  }

  const pb::Service& service_;
  const RunningTasks& running_;
  const ServiceTasks& tasks_;
  const View& view_;
  const std::int64_t now_;
  const bool is_job_;
  const bool is_global_;
  bool all_current_ = true;  // whether all running tasks are up to date
  Verdict out_;
};

}  // namespace

const char* StateName(State state) { return kStateNames.at(static_cast<std::size_t>(state)); }

std::optional<State> StateNamed(std::string_view name) {
  for (std::size_t i = 0; i < kStateNames.size(); ++i) {
    if (name == kStateNames.at(i)) return static_cast<State>(i);
  }
  return std::nullopt;
}

Verdict Judge(std::shared_ptr<const pb::Service> service, const Tally& tally, const View& view,
              WallTime now) {
  Verdict out = Judgement(*service, tally, view, now).Decide();
  out.service = std::move(service);
  return out;
}

bool HasFailed(const Task& task) {
  return HasFailed(task.status.state, model::Of(task),
                   task.endpoint ? *task.endpoint : pb::Endpoint::default_instance());
}

bool HasFailed(const pb::Task& task) {
  return HasFailed(task.status().state(), model::Of(task), task.endpoint());
}

}  // namespace swarm::task_counts
