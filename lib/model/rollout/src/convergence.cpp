#include "rollout/convergence.h"

#include <absl/strings/str_join.h>

#include <algorithm>
#include <utility>

#include "base/strings.h"
#include "constraint/completion.h"
#include "constraint/readiness.h"
#include "constraint/scheduled.h"

namespace swarm::rollout {
namespace {

using task_counts::HasFailed;

std::string InOneLine(const std::string& text) {
  return absl::StrJoin(base::SplitNonEmpty(text, " \t\r\n"), " ", absl::StreamFormatter());
}

bool PerNode(const pb::ServiceSpec& spec) { return spec.has_global() || spec.has_global_job(); }

std::string SlotName(const pb::Service& service, const pb::Task& task) {
  return service.spec().annotations().name() + "." +
         (PerNode(service.spec()) ? task.node_id() : std::to_string(task.slot()));
}

std::pair<std::int64_t, std::int32_t> Created(const pb::Task& task) {
  return {task.meta().created_at().seconds(), task.meta().created_at().nanos()};
}

bool Ended(const pb::Task& task) { return task.status().state() > pb::RUNNING; }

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

bool OfThisIteration(const pb::Service& service, const pb::Task& task) {
  return service.job_status().job_iteration().index() == task.job_iteration().index();
}

// Whether the task of a job has completed or may still do so. No other node takes the place of one
// that is down in a global job, so nobody waits for it.
bool RunsToCompletion(const Observation& seen, const pb::Task& task) {
  if (task.status().state() == pb::COMPLETE) return true;
  return !Ended(task) && task.desired_state() <= pb::COMPLETE &&
         !seen.down_nodes.contains(task.node_id());
}

// A task may stay wanted on a node that is down, but nobody knows whether it runs.
bool HoldsSlot(const Observation& seen, const pb::Task& task) {
  return task.desired_state() <= pb::RUNNING && !seen.down_nodes.contains(task.node_id());
}

// Whether the slot of a service that is no job has done its work. The newest task comes first.
bool HasCompleted(const Observation& seen, const std::vector<const pb::Task*>& tasks) {
  const pb::Task& newest = *tasks.front();
  const auto lives = [&seen](const pb::Task* task) {
    return !Ended(*task) && HoldsSlot(seen, *task);
  };
  return newest.status().state() == pb::COMPLETE && newest.desired_state() <= pb::SHUTDOWN &&
         constraint::MayComplete(seen.service.spec().annotations()) &&
         seen.up_to_date.contains(newest.id()) && std::ranges::none_of(tasks, lives);
}

}  // namespace

Progress Judge::Assess(const Observation& seen) {
  const pb::ServiceSpec& spec = seen.service.spec();
  Progress out;
  out.word = IsJob(spec) ? "completed" : "running";
  if (constraint::AwaitsFirstRun(seen.service)) {
    out.reached = out.sure = true;
    out.note = "runs only at the times of its schedule";
    return out;
  }
  Slots slots;
  for (const pb::Task& task : seen.tasks) {
    if (IsJob(spec) && !OfThisIteration(seen.service, task)) continue;
    slots[SlotName(seen.service, task)].push_back(&task);
  }
  // The newest of a slot tells how it stands.
  for (auto& [name, tasks] : slots) {
    std::stable_sort(tasks.begin(), tasks.end(), [](const pb::Task* a, const pb::Task* b) {
      return Created(*a) > Created(*b);
    });
  }
  Count(seen, slots, &out);
  CountFailures(seen, slots, &out);
  out.updated = out.reached && seen.service.update_status().state() == pb::UpdateStatus::UPDATING;
  ReadUpdate(seen.service, &out);
  first_ = false;
  return out;
}

void Judge::Count(const Observation& seen, const Slots& slots, Progress* out) {
  const pb::ServiceSpec& spec = seen.service.spec();
  const bool job = IsJob(spec);
  std::uint64_t active = 0;
  std::uint64_t given_up = 0;
  std::uint64_t completed = 0;
  std::string dead;
  Troubles troubles;
  Troubles activities;
  for (const auto& [name, tasks] : slots) {
    if (!job && HasCompleted(seen, tasks)) {
      ++completed;
      continue;
    }
    CountSlot(seen, tasks, job, out);
    const bool alive = std::any_of(tasks.begin(), tasks.end(), [&](const pb::Task* t) {
      return job ? RunsToCompletion(seen, *t) : HoldsSlot(seen, *t);
    });
    active += alive ? 1 : 0;
    const pb::Task& newest = *tasks.front();
    // A job's task that was only stopped is made again where there is a node for it.
    const bool over =
        job ? HasFailed(newest) && newest.desired_state() > pb::COMPLETE : Ended(newest);
    if (!alive && over && newest.desired_state() <= pb::SHUTDOWN) {
      dead = name + ": " + ReasonOf(newest);
      ++given_up;
    }
    const std::string& error = newest.status().err();
    const bool waits = newest.status().state() <= pb::PENDING
                           ? !error.empty()
                           : !Ended(newest) && WaitsForVolume(error);
    const bool unready = constraint::IsUnready(newest.status().state(), error) &&
                         HoldsSlot(seen, newest) && seen.up_to_date.contains(newest.id());
    if (unready) {
      out->stuck = name + ": " + ReasonOf(newest);
      out->may_recover = newest.status().state() == pb::STARTING;
    }
    if (HasFailed(newest) || waits || unready) troubles.Add(name, ReasonOf(newest));
    if (!PerNode(spec) && !Ended(newest) && newest.desired_state() <= pb::COMPLETE &&
        seen.down_nodes.contains(newest.node_id()))
      troubles.Add(name, "its node is silent; see `swarmctl service ls`");
    if (const std::string text = ProgressOf(newest); !text.empty()) activities.Add(name, text);
    // While its successor waits to be started, the one before tells why.
    if (tasks.size() > 1 && !Ended(newest) && newest.status().state() < pb::RUNNING &&
        HasFailed(*tasks[1]) && !waits) {
      troubles.Add(name, ReasonOf(*tasks[1]));
    }
  }
  if (completed > 0) out->word = active == 0 ? "completed" : "running or completed";
  active += completed;
  out->done += completed;
  out->troubles = troubles.Texts();
  out->activities = activities.Texts();
  // Of a job on each node, those that were given up are still missing.
  out->wanted = spec.has_global()       ? active
                : spec.has_global_job() ? active + given_up
                : job                   ? spec.replicated_job().total_completions()
                                        : spec.replicated().replicas();
  out->missing = out->wanted > active ? out->wanted - active : 0;
  out->reached = out->done == out->wanted && out->leftover == 0 && out->outdated == 0;
  // What has completed stays so.
  out->sure = out->reached && spec.has_replicated_job();
  if (PerNode(spec) && out->wanted == 0) {
    out->note =
        "runs nowhere yet: no node meets its constraints, has its executor and networks, and takes "
        "new tasks";
  }
  if (out->missing > 0 && !dead.empty()) {
    out->stuck = dead + " (its restart policy does not start it again)";
    out->may_recover = false;
  }
}

void Judge::CountSlot(const Observation& seen, const std::vector<const pb::Task*>& tasks, bool job,
                      Progress* out) {
  bool counted = false;
  for (const pb::Task* task : tasks) {
    const pb::TaskState state = task->status().state();
    const bool current = seen.up_to_date.contains(task->id());
    const bool lives = state <= pb::RUNNING && !task->node_id().empty() &&
                       !seen.down_nodes.contains(task->node_id());
    if (job) {
      if (counted || !RunsToCompletion(seen, *task)) continue;
      counted = true;
      ++out->states[state];
      out->done += state == pb::COMPLETE ? 1 : 0;
    } else if (HoldsSlot(seen, *task) && current && !counted) {
      counted = true;
      const bool closed = constraint::AwaitsPort(state, task->status().message());
      ++out->states[closed ? pb::STARTING : state];
      out->done += state == pb::RUNNING && !closed ? 1 : 0;
    } else if (lives) {
      const bool serves = task->desired_state() <= pb::RUNNING && state == pb::RUNNING;
      ++(serves ? out->outdated : out->leftover);
    }
  }
}

void Judge::CountFailures(const Observation& seen, const Slots& slots, Progress* out) {
  for (const auto& [name, tasks] : slots) {
    auto& failed = failures_[name];
    std::string reason;
    for (const pb::Task* task : tasks) {
      if (!HasFailed(*task)) continue;
      if (first_) before_.insert(task->id());
      if (before_.contains(task->id())) continue;
      if (noted_.insert(task->id()).second) latest_failure_ = name + ": " + ReasonOf(*task);
      // What failed before the last change says nothing about what comes.
      if (!seen.up_to_date.contains(task->id())) continue;
      failed.insert(task->id());
      if (reason.empty()) reason = ReasonOf(*task);
    }
    // On a drained node, an earlier task is up to date and runs while its successors fail.
    const pb::Task& newest = *tasks.front();
    const bool runs = std::any_of(tasks.begin(), tasks.end(), [&](const pb::Task* t) {
      return t->status().state() == pb::RUNNING && seen.up_to_date.contains(t->id()) &&
             Created(*t) == Created(newest);
    });
    if (most_failures_ != 0 && failed.size() >= most_failures_ && !runs && !reason.empty()) {
      const std::string times =
          failed.size() == 1 ? "once" : std::to_string(failed.size()) + " times";
      out->failed = name + " failed " + times + ": " + reason;
    }
  }
}

// The manager's own word counts more than what tasks look like, but does not say what went wrong.
void Judge::GiveUp(std::string why, Progress* out) const {
  out->failed = std::move(why);
  if (!latest_failure_.empty()) out->failed += "; " + latest_failure_;
}

void Judge::ReadUpdate(const pb::Service& service, Progress* out) const {
  using Update = pb::UpdateStatus;
  if (!service.has_update_status()) return;
  const Update& status = service.update_status();
  const std::string why = status.message().empty() ? "" : ": " + status.message();
  // A rollback changes the version, so with the same one the service is still as it was asked for.
  const bool inherited = inherited_ == service.spec_version().index();
  const Aim aim = inherited ? Aim::kRollback : aim_;
  const bool harmless = inherited && out->reached;
  switch (status.state()) {
    case Update::UPDATING:
      out->reached = false;
      break;
    case Update::ROLLBACK_STARTED:
      out->reached = false;
      if (aim == Aim::kSpec) out->troubles.push_back("rolling back" + why);
      break;
    case Update::COMPLETED:
      out->sure = out->reached;
      break;
    case Update::PAUSED:
      if (!harmless) GiveUp("the update is paused" + why, out);
      break;
    case Update::ROLLBACK_PAUSED:
      if (!harmless) GiveUp("the rollback is paused" + why, out);
      break;
    case Update::ROLLBACK_COMPLETED:
      out->sure = out->reached;
      if (aim == Aim::kSpec) GiveUp("the service was rolled back" + why, out);
      break;
    default:
      break;
  }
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
    if (it->first != done) count(it->second, base::ToLower(pb::TaskState_Name(it->first)));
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

std::string ReasonOf(const pb::Task& task) {
  const pb::TaskStatus& status = task.status();
  if (!status.err().empty()) return InOneLine(status.err());
  if (status.state() == pb::COMPLETE && HasFailed(task)) return task_counts::kEndsUnasked;
  return status.message().empty() ? base::ToLower(pb::TaskState_Name(status.state()))
                                  : InOneLine(status.message());
}

std::string ProgressOf(const pb::Task& task) {
  const pb::TaskStatus& status = task.status();
  if (constraint::AwaitsPort(status.state(), status.message()) && status.err().empty())
    return InOneLine(status.message());
  if (status.state() != pb::PREPARING && status.state() != pb::STARTING) return "";
  // Without progress, the message repeats the state.
  return status.message() == base::ToLower(pb::TaskState_Name(status.state()))
             ? ""
             : InOneLine(status.message());
}

}  // namespace swarm::rollout
