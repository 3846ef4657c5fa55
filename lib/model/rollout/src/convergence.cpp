#include "rollout/convergence.h"

#include <absl/strings/str_join.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>

#include "base/strings.h"
#include "conditions/task_status.h"
#include "model/service.h"
#include "service/up_to_date.h"
#include "slots/stops.h"
#include "task_counts/tally.h"

namespace swarm::rollout {
namespace {

using task_counts::HasFailed;

std::string InOneLine(const std::string& text) {
  return absl::StrJoin(base::SplitNonEmpty(text, " \t\r\n"), " ", absl::StreamFormatter());
}

std::string SlotName(const pb::Service& service, const Task& task) {
  return service.spec().annotations().name() + "." +
         (model::Of(service).IsGlobal() ? task.node_id : std::to_string(task.slot));
}

std::string StateText(pb::TaskState state) { return base::ToLower(pb::TaskState_Name(state)); }

std::string StatusReason(const TaskStatusValue& status, bool failed) {
  if (!status.err.empty()) return InOneLine(status.err);
  if (status.state == pb::COMPLETE && failed) return task_counts::kEndsUnasked;
  return status.message.empty() ? StateText(status.state) : InOneLine(status.message);
}

std::string ActivityOf(const TaskStatusValue& status) {
  if (conditions::AwaitsPort(status.state, status.message) && status.err.empty())
    return InOneLine(status.message);
  if (status.state != pb::PREPARING && status.state != pb::STARTING) return "";
  // Without progress, the message repeats the state.
  return status.message == StateText(status.state) ? "" : InOneLine(status.message);
}

// What keeps tasks from running; those with the same reason together.
class Troubles {
 public:
  void Add(const std::string& name, const std::string& reason) {
    const auto same = std::find_if(all_.begin(), all_.end(),
                                   [&reason](const Trouble& t) { return t.reason == reason; });
    if (same == all_.end()) {
      all_.push_back({name, reason, 0});
    } else {
      ++same->more;
    }
  }
  std::vector<std::string> Texts() const {
    std::vector<std::string> out;
    for (const Trouble& t : all_) {
      const std::string more = t.more > 0 ? " and " + std::to_string(t.more) + " more" : "";
      out.push_back(t.name + more + ": " + t.reason);
    }
    // Some views show only the first.
    std::stable_partition(out.begin(), out.end(), WaitsForVolume);
    return out;
  }

 private:
  struct Trouble {
    std::string name;
    std::string reason;
    std::uint64_t more;
  };
  std::vector<Trouble> all_;
};

// Returns the task that does the slot's work or has done it, or null.
const Task* HolderOf(const Observation& seen, const std::vector<const Task*>& tasks) {
  const bool job = model::Of(seen.service).IsJob();
  for (const Task* task : tasks) {
    if (job && task->status.state == pb::COMPLETE) return task;
    if (task_counts::IsLive(*task) && !seen.IsOnDownNode(*task) && (job || seen.IsCurrent(*task)))
      return task;
  }
  const Task* newest = tasks.front();
  const bool completed = newest->status.state == pb::COMPLETE && !HasFailed(*newest) &&
                         newest->desired_state <= pb::SHUTDOWN && !slots::IsVacated(*newest) &&
                         seen.IsCurrent(*newest);
  return completed ? newest : nullptr;
}

// Counts the slot's tasks that an update has yet to replace or to stop. Returns whether one of them
// is still wanted.
bool CountOthers(const Observation& seen, const std::vector<const Task*>& tasks, const Task* holder,
                 Progress* out) {
  bool wanted = false;
  for (const Task* task : tasks) {
    if (task == holder || IsTerminal(task->status.state) || seen.IsOnDownNode(*task)) continue;
    const bool live = task_counts::IsLive(*task);
    wanted = wanted || live;
    if (task->node_id.empty()) continue;
    ++(live && task->status.state == pb::RUNNING ? out->outdated : out->leftover);
  }
  return wanted;
}

// Returns why the slot's newest task does not run, or "".
std::string TroubleOf(const Observation& seen, const std::vector<const Task*>& tasks) {
  const Task& newest = *tasks.front();
  const TaskStatusValue& status = newest.status;
  if (slots::IsVacated(newest)) return "";
  if (HasFailed(newest)) return ReasonOf(newest);
  if (IsTerminal(status.state)) return "";
  const bool live = task_counts::IsLive(newest);
  if (live && seen.IsOnDownNode(newest))
    return model::Of(seen.service).IsGlobal()
               ? ""
               : "its node is unreachable; see `swarmctl service ls`";
  const bool waits = status.state <= pb::PENDING ? !status.err.empty()
                                                 : conditions::DataWaitOf(status.err).has_value();
  if (waits || (live && conditions::IsUnready(status.state, status.err) && seen.IsCurrent(newest)))
    return ReasonOf(newest);
  // While a successor waits to be started, the failure before it tells why.
  const bool restarts = tasks.size() > 1 && status.state < pb::RUNNING && HasFailed(*tasks[1]) &&
                        !slots::IsVacated(*tasks[1]);
  return restarts ? ReasonOf(*tasks[1]) : "";
}

}  // namespace

bool Observation::IsCurrent(const Task& task) const {
  const auto node = nodes.find(task.node_id);
  return services::IsUpToDate(service, task, node == nodes.end() ? nullptr : node->second.get());
}

bool Observation::IsOnDownNode(const Task& task) const {
  const auto node = nodes.find(task.node_id);
  return node != nodes.end() && node->second->status().state() == pb::NodeStatus::DOWN;
}

task_counts::Verdict VerdictOn(const Observation& seen, WallTime now) {
  const task_counts::ListView view(seen.tasks, seen.nodes);
  task_counts::Tally tally;
  tally.Begin(view);
  return task_counts::Judge(std::make_shared<const pb::Service>(seen.service), tally, view, now);
}

Slots SlotsOf(const Observation& seen) {
  const std::uint64_t run = seen.service.job_status().job_iteration().index();
  Slots slots;
  for (const TaskPtr& task : seen.tasks) {
    if (!model::Of(seen.service).IsJob() || task_counts::IterationOf(*task).value_or(0) == run)
      slots[SlotName(seen.service, *task)].push_back(task.get());
  }
  for (auto& [name, tasks] : slots)
    std::ranges::stable_sort(tasks, std::greater(), &Task::created_at);
  return slots;
}

Progress DescribeSlots(const Observation& seen, const Slots& slots, std::uint64_t wanted) {
  const bool job = model::Of(seen.service).IsJob();
  Progress out;
  std::uint64_t occupied = 0;
  std::uint64_t completed = 0;  // the slots of a service that is no job
  Troubles troubles;
  Troubles activities;
  for (const auto& [name, tasks] : slots) {
    const Task* holder = HolderOf(seen, tasks);
    const bool has_other = !job && CountOthers(seen, tasks, holder, &out);
    if (holder != nullptr || has_other) ++occupied;
    if (const std::string text = TroubleOf(seen, tasks); !text.empty()) troubles.Add(name, text);
    if (const std::string text = ActivityOf(tasks.front()->status); !text.empty())
      activities.Add(name, text);
    if (holder == nullptr) continue;
    const TaskStatusValue& status = holder->status;
    const pb::TaskState state =
        conditions::AwaitsPort(status.state, status.message) ? pb::STARTING : status.state;
    ++(!job && state == pb::COMPLETE ? completed : out.states[state]);
    if (state >= (job ? pb::COMPLETE : pb::RUNNING)) ++out.done;
  }
  out.word = job ? "completed" : "running";
  if (completed > 0) out.word = completed == occupied ? "completed" : "running or completed";
  out.troubles = troubles.Texts();
  out.activities = activities.Texts();
  // The verdict does not count the nodes on which a global service has completed.
  out.wanted = model::Of(seen.service).IsGlobal() ? std::max(wanted, occupied) : wanted;
  // A service that was scaled down may keep more completed slots than it wants.
  if (out.done > out.wanted) out.done -= std::min(completed, out.done - out.wanted);
  out.missing = out.wanted - std::min(out.wanted, occupied);
  return out;
}

std::string SlotAndReason(const pb::Service& service, const Task& task) {
  return SlotName(service, task) + ": " + ReasonOf(task);
}

std::string ProgressText(const Progress& progress) {
  std::vector<std::string> parts;
  const auto count = [&parts](std::uint64_t number, const std::string& what) {
    if (number > 0) parts.push_back(std::to_string(number) + " " + what);
  };
  if (!progress.word.empty()) {
    parts.push_back(std::to_string(progress.done) + "/" + std::to_string(progress.wanted) + " " +
                    (progress.outdated > 0 ? "updated" : progress.word));
  }
  const pb::TaskState done = progress.word == "completed" ? pb::COMPLETE : pb::RUNNING;
  // Those that are nearest to their aim first.
  for (auto it = progress.states.rbegin(); it != progress.states.rend(); ++it) {
    if (it->first != done) count(it->second, StateText(it->first));
  }
  count(progress.missing, "to be created");
  count(progress.outdated, "old still running");
  count(progress.leftover, "to be stopped");
  return parts.empty() ? "nothing left to stop" : absl::StrJoin(parts, ", ");
}

std::string LogLine(const Progress& progress) {
  std::string line = ProgressText(progress);
  if (!progress.troubles.empty()) line += " (" + progress.troubles.front() + ")";
  if (!progress.activities.empty()) line += " (" + progress.activities.front() + ")";
  return line;
}

std::string ReasonOf(const Task& task) { return StatusReason(task.status, HasFailed(task)); }

std::string ReasonOf(const pb::Task& task) {
  return StatusReason(StatusFromProto(task.status()), HasFailed(task));
}

std::string ProgressOf(const pb::Task& task) { return ActivityOf(StatusFromProto(task.status())); }

}  // namespace swarm::rollout
