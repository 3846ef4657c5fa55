#include "health.h"

#include <algorithm>
#include <array>
#include <tuple>
#include <utility>
#include <vector>

#include "service/up_to_date.h"
#include "swarm/times.h"

namespace swarm::webview {
namespace {

constexpr std::size_t kFailuresRead = 8;
// A slot fails in a loop if its last failure and the one before are at most this old.
constexpr std::int64_t kLastFailureSeconds = 120;
constexpr std::int64_t kEarlierFailureSeconds = 600;

// The tasks of global services have no slots, but one node each.
bool SameSlot(const Task& a, const Task& b) {
  return a.service_id == b.service_id && a.slot == b.slot &&
         (a.slot != 0 || a.node_id == b.node_id);
}

bool HasGoodSuccessor(const Task& failed, const View& view) {
  bool found = false;
  const By by =
      failed.slot != 0 ? By::Slot(failed.service_id, failed.slot) : By::Node(failed.node_id);
  (void)view.FindTasks(by, [&](const TaskPtr& task) {
    const pb::TaskState state = task->status.state;
    const bool good = state == pb::RUNNING || (state == pb::COMPLETE && !HasFailed(*task));
    found = good && SameSlot(*task, failed) && task->created_at >= failed.created_at;
    return !found;
  });
  return found;
}

// Failures of earlier definitions or iterations say nothing about the present one.
std::vector<const Task*> NewestFailures(const pb::Service& service, const ServiceTasks& tasks,
                                        const View& view) {
  std::vector<const Task*> failures;
  std::size_t read = 0;
  for (const TaskPtr& task : tasks.failed) {
    if (read++ == kFailuresRead) break;
    if (IterationOf(*task) != service.job_status().job_iteration().index()) continue;
    const auto node = view.Get<pb::Node>(task->node_id);
    if (services::IsUpToDate(service, *task, node.get())) failures.push_back(task.get());
  }
  return failures;
}

std::string ReasonOf(const Task& task) {
  if (!task.status.err.empty()) return task.status.err;
  return task.status.state == pb::COMPLETE ? "its command ends, with the exit code 0"
                                           : "a task has failed without a message";
}

// Returns no reason if the service does not fail.
std::pair<std::string, const Task*> FindFailure(const pb::Service& service,
                                                const ServiceTasks& tasks, bool lacks_tasks,
                                                const View& view, WallTime now) {
  if (!tasks.unplaced.empty()) {
    const Task& task = **tasks.unplaced.begin();
    return {task.status.err, &task};
  }
  if (tasks.failed.empty()) return {};
  const auto age = [seconds = ToTaskTime(now).seconds](const Task& task) {
    return seconds - std::clamp<std::int64_t>(TaskTimestamp(task).seconds, 0, seconds);
  };
  const bool recent = !IsJob(service.spec()) && age(**tasks.failed.begin()) <= kLastFailureSeconds;
  if (!lacks_tasks && !recent) return {};
  const std::vector<const Task*> failures = NewestFailures(service, tasks, view);
  for (auto next = failures.begin(); next != failures.end();) {
    const Task& last = **next++;
    const bool loops = recent && age(last) <= kLastFailureSeconds &&
                       std::any_of(next, failures.end(), [&](const Task* earlier) {
                         return SameSlot(*earlier, last) && age(*earlier) <= kEarlierFailureSeconds;
                       });
    if (loops) return {"fails again and again: " + ReasonOf(last), &last};
    if (lacks_tasks && !HasGoodSuccessor(last, view)) return {ReasonOf(last), &last};
  }
  return {};
}

}  // namespace

const char* HealthName(Health health) {
  constexpr std::array kNames = {"failing",  "paused",  "degraded", "updating",
                                 "starting", "running", "complete", "stopped"};
  return kNames.at(static_cast<std::size_t>(health));
}

bool IsJob(const pb::ServiceSpec& spec) {
  return spec.has_replicated_job() || spec.has_global_job();
}

Diagnosis Diagnose(const pb::Service& service, const ServiceTasks& tasks, const View& view,
                   WallTime now) {
  const pb::ServiceSpec& spec = service.spec();
  Diagnosis out;
  const auto completed = tasks.completed.find(service.job_status().job_iteration().index());
  if (completed != tasks.completed.end()) out.completed = completed->second;
  const std::uint64_t reached = IsJob(spec) ? out.completed : tasks.running;
  bool lacks_tasks = false;
  if (spec.has_global() || spec.has_global_job()) {
    out.wanted = tasks.running + tasks.waiting + (IsJob(spec) ? out.completed : 0);
    lacks_tasks = reached < out.wanted || reached == 0;
  } else {
    out.wanted =
        IsJob(spec) ? spec.replicated_job().total_completions() : spec.replicated().replicas();
    lacks_tasks = reached < out.wanted;
  }

  std::tie(out.reason, out.task) = FindFailure(service, tasks, lacks_tasks, view, now);
  const auto update = service.update_status().state();
  // Tasks that have done their work are not replaced, so none is missing.
  const bool settled = !lacks_tasks || (tasks.waiting == 0 && out.completed > 0);
  if (!out.reason.empty()) {
    out.health = Health::kFailing;
  } else if (update == pb::UpdateStatus::PAUSED || update == pb::UpdateStatus::ROLLBACK_PAUSED) {
    out.health = Health::kPaused;
    out.reason = service.update_status().message();
  } else if (update == pb::UpdateStatus::UPDATING || update == pb::UpdateStatus::ROLLBACK_STARTED) {
    out.health = Health::kUpdating;
  } else if (out.wanted == 0 && (out.completed == 0 || spec.has_replicated())) {
    out.health = Health::kStopped;
  } else if (tasks.running > 0 && (settled || IsJob(spec))) {
    out.health = Health::kRunning;
  } else {
    out.health = settled ? Health::kComplete : Health::kStarting;
  }
  return out;
}

}  // namespace swarm::webview
