#include "lifecycle/stop_and_start.h"

#include <algorithm>
#include <csignal>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "conditions/task_status.h"
#include "lifecycle/in_order.h"
#include "model/service.h"
#include "stacks/cluster_state.h"
#include "streams/task_call.h"
#include "swarmd/v1/lifecycle.calls.h"
#include "swarmd/v1/task_streams.calls.h"
#include "swarmkit/v1/control.calls.h"
#include "task_counts/tally.h"
#include "wait/failure_cause.h"
#include "wait/observer.h"

namespace swarm::ctl {
namespace {

using swarmd::v1::Lifecycle;

bool OnlyPretends(const Invocation& run) { return run.flags.Bool("dry-run"); }

template <class Request, class Response>
Status CallAbout(Invocation& run, UnaryMethod<Request, Response> method, const pb::Service& service,
                 Request request = {}) {
  request.set_service_id(service.id());
  return OnlyPretends(run) ? Status::Ok() : run.client.Call(method, request).status();
}

bool HasLiveTasks(const Observation& seen) {
  return std::ranges::any_of(seen.tasks,
                             [](const TaskPtr& task) { return task_counts::IsLive(*task); });
}

// Whether a node has the task, and has not reported its end.
bool OccupiesNode(const Task& task) {
  return task.status.state >= pb::ASSIGNED && !IsTerminal(task.status.state);
}

// A task with a health check stays in the state STARTING until it is healthy.
bool HasProcess(const Task& task) {
  return task.status.state == pb::RUNNING ||
         (task.status.state == pb::STARTING && task.status.container &&
          task.status.container->pid != 0);
}

bool HasStartedItsCommand(const Task& task) {
  return HasProcess(task) || task.status.state == pb::COMPLETE ||
         (task.status.state == pb::FAILED && conditions::ExitOf(task.status.err));
}

class Stopping final : public ServiceChange {
 public:
  Stopping(Invocation& run, const LifecycleReport& report) : run_(run), report_(report) {}

  Status Begin(const Observation& seen) override {
    SWARM_RETURN_IF_ERROR(ApplyStopTimeout(run_, seen.service));
    SWARM_RETURN_IF_ERROR(CallAbout(run_, Lifecycle::kStopService, seen.service));
    report_(seen.service, "Stopping");
    return Status::Ok();
  }

  Result<Reach> Check(const Observation& seen, bool /*needs_ready*/) override {
    if (!OnlyPretends(run_)) {
      if (!model::Of(seen.service).IsStopped()) {
        return Status(Code::kAborted,
                      "service " + Escaped(NameOf(seen.service)) + " was started again meanwhile");
      }
      const auto may_run = [&seen](const TaskPtr& task) {
        return task_counts::IsLive(*task) || (OccupiesNode(*task) && !seen.IsOnDownNode(*task));
      };
      if (std::ranges::any_of(seen.tasks, may_run)) return Reach::kNothing;
      WarnOfDownNodes(seen);
    }
    report_(seen.service, "Stopped");
    return Reach::kReady;
  }

  const char* activity() const override { return "stopping"; }

 private:
  void WarnOfDownNodes(const Observation& seen) {
    std::set<std::string> nodes;
    for (const TaskPtr& task : seen.tasks) {
      if (OccupiesNode(*task) && nodes.insert(task->node_id).second) {
        run_.Warn("service " + NameOf(seen.service) + " may still run on node " +
                  run_.client.NodeName(task->node_id) +
                  ", which is down; it stops when the node returns");
      }
    }
  }

  Invocation& run_;
  const LifecycleReport& report_;
};

class Starting final : public ServiceChange {
 public:
  Starting(Invocation& run, const LifecycleReport& report, bool restarts)
      : run_(run), report_(report), restarts_(restarts) {}

  Status Begin(const Observation& seen) override {
    const bool replaces = restarts_ && !model::Of(seen.service).IsStopped();
    SWARM_RETURN_IF_ERROR(replaces ? Replace(seen.service)
                                   : CallAbout(run_, Lifecycle::kStartService, seen.service));
    Start start;
    for (const TaskPtr& task : seen.tasks) {
      if (replaces || !task_counts::IsLive(*task)) start.earlier_tasks.insert(task->id);
    }
    start.is_silent = !restarts_ && HasLiveTasks(seen) && RunsNewTasks(seen, start);
    if (!start.is_silent) report_(seen.service, restarts_ ? "Restarting" : "Starting");
    starts_.emplace(seen.service.id(), std::move(start));
    return Status::Ok();
  }

  Result<Reach> Check(const Observation& seen, bool needs_ready) override {
    Start& start = starts_.at(seen.service.id());
    SWARM_ASSIGN_OR_RETURN(const Reach reach, Judge(seen, needs_ready, start));
    if (reach != Reach::kNothing && !std::exchange(start.is_silent, true))
      report_(seen.service, "Started");
    return reach;
  }

  const char* activity() const override { return restarts_ ? "restarting" : "starting"; }

 private:
  struct Start {
    Tracker tracker{Tracker::Options()};
    std::set<std::string> earlier_tasks;  // those that have ended, or must end
    bool is_silent = false;
    std::string trouble;  // as it was last shown
  };

  Status Replace(const pb::Service& service) {
    SWARM_RETURN_IF_ERROR(ApplyStopTimeout(run_, service));
    pb::UpdateServiceRequest request;
    *request.mutable_service_version() = service.meta().version();
    *request.mutable_spec() = service.spec();
    request.mutable_spec()->mutable_task()->set_force_update(service.spec().task().force_update() +
                                                             1);
    return CallAbout(run_, pb::Control::kUpdateService, service, std::move(request));
  }

  // Whether the command has started in each slot, and the earlier tasks have ended.
  static bool RunsNewTasks(const Observation& seen, const Start& start) {
    const model::Service service = model::Of(seen.service);
    std::uint64_t started = 0;
    for (const auto& [name, tasks] : rollout::SlotsOf(seen)) {
      bool has_started = false;
      bool is_awaited = false;
      for (const Task* task : tasks) {
        if (seen.IsOnDownNode(*task)) continue;
        const bool is_earlier = start.earlier_tasks.contains(task->id);
        if (is_earlier && OccupiesNode(*task)) return false;
        has_started |= !is_earlier && HasStartedItsCommand(*task);
        is_awaited |= task_counts::IsLive(*task);
      }
      if (is_awaited && !has_started) return false;
      if (has_started) ++started;
    }
    return started >=
           (service.spec().has_replicated() ? service.spec().replicated().replicas() : 1);
  }

  Result<Reach> Judge(const Observation& seen, bool needs_ready, Start& start) {
    const model::Service service = model::Of(seen.service);
    if (OnlyPretends(run_) || service.IsScheduledJob()) return Reach::kReady;
    if (service.IsStopped()) return NotConverged(service.name(), "it was stopped meanwhile");
    const bool has_started = RunsNewTasks(seen, start);
    if (has_started && !needs_ready) return Reach::kDone;
    start.tracker.Advance(seen, run_.environment.steady(), run_.environment.now());
    if (const TaskPtr failed = FailedTask(seen, needs_ready, start)) {
      return WithFailureCause(
          NotConverged(service.name(), rollout::SlotAndReason(seen.service, *failed)), run_, seen);
    }
    ShowTrouble(start);
    if (IsReady(seen, start.tracker, has_started)) return Reach::kReady;
    return has_started ? Reach::kDone : Reach::kNothing;
  }

  // As under Compose, a command that exits fails the start only if somebody waits for its health.
  TaskPtr FailedTask(const Observation& seen, bool needs_ready, const Start& start) const {
    const task_counts::Verdict verdict = rollout::VerdictOn(seen, run_.environment.now());
    if (model::Of(seen.service).IsJob()) return verdict.given_up;
    if (needs_ready && verdict.unready) return verdict.unready;
    for (const TaskPtr& task : seen.tasks) {
      if (task_counts::HasFailed(*task) && !start.earlier_tasks.contains(task->id) &&
          (needs_ready || restarts_ || !HasStartedItsCommand(*task)))
        return task;
    }
    return nullptr;
  }

  static bool IsReady(const Observation& seen, const Tracker& tracker, bool has_started) {
    const model::Service service = model::Of(seen.service);
    const Progress& progress = tracker.progress();
    // A global service for which no node is suitable never gets a task.
    if (progress.wanted == 0 && service.IsGlobal()) return tracker.stage() == Stage::kSettled;
    if (service.IsJob()) return progress.done >= progress.wanted;
    return has_started && std::ranges::none_of(seen.tasks, [&seen](const TaskPtr& task) {
             return task_counts::IsWaiting(*task) && !seen.IsOnDownNode(*task);
           });
  }

  // A task that finds no node would otherwise leave the user waiting without a word.
  void ShowTrouble(Start& start) {
    const std::vector<std::string>& troubles = start.tracker.progress().troubles;
    if (troubles.empty() || troubles.front() == start.trouble) return;
    start.trouble = troubles.front();
    run_.err += Escaped(start.trouble) + "\n";
    run_.Flush();
  }

  Invocation& run_;
  const LifecycleReport& report_;
  const bool restarts_;
  std::map<std::string, Start> starts_;  // by the service's ID
};

std::vector<std::string> ServiceIds(const std::vector<pb::Service>& services) {
  std::vector<std::string> ids;
  ids.reserve(services.size());
  for (const pb::Service& service : services) ids.push_back(service.id());
  return ids;
}

Status DropNeedlessSteps(Client& client, std::vector<pb::Service>* services) {
  const auto is_step = [](const pb::Service& one) { return !OwnerOfStep(one).empty(); };
  if (std::ranges::none_of(*services, is_step)) return Status::Ok();
  SWARM_ASSIGN_OR_RETURN(const auto all, ObserveAll(client, ServiceIds(*services)));
  std::set<std::string> running;
  for (const auto& [id, seen] : all) {
    if (HasLiveTasks(seen)) running.insert(NameOf(seen.service));
  }
  std::erase_if(*services,
                [&running](const pb::Service& one) { return running.contains(OwnerOfStep(one)); });
  return Status::Ok();
}

Status SignalTask(Invocation& run, const Task& task, int signal) {
  StreamRequest request;
  request.set_task_id(task.id);
  request.mutable_signal()->set_number(static_cast<std::uint32_t>(signal));
  SWARM_ASSIGN_OR_RETURN(const auto call,
                         TaskCall::Open(run.client, swarmd::v1::TaskStreams::kSignal, request));
  for (;;) {
    SWARM_ASSIGN_OR_RETURN(const auto response, call->Next());
    if (!response) return Status::Ok();
  }
}

// A task that cannot be reached must not keep the signal from the others.
Status SignalTasks(Invocation& run, const Observation& seen, int signal) {
  swarmd::v1::AnnounceStopRequest request;
  request.set_by_signal(true);
  SWARM_RETURN_IF_ERROR(CallAbout(run, Lifecycle::kAnnounceStop, seen.service, request));
  for (const TaskPtr& task : seen.tasks) {
    if (OnlyPretends(run) || !HasProcess(*task)) continue;
    const Status status = SignalTask(run, *task, signal);
    if (!status.ok()) run.Complain(status.WithContext("cannot signal " + Escaped(TaskName(*task))));
  }
  return Status::Ok();
}

}  // namespace

FlagSpec StopTimeoutFlag(const char* name) {
  return {
      .name = name,
      .shorthand = 't',
      .kind = FlagKind::kInt,
      .default_text = "",
      .help = "Seconds that tasks get to stop before they are killed (default: their grace period)",
      .key = kStopTimeoutKey};
}

Status ApplyStopTimeout(Invocation& run, const pb::Service& service) {
  if (!run.flags.Given(kStopTimeoutKey)) return Status::Ok();
  // For Docker, a negative timeout means no limit. The leader allows a day.
  constexpr std::int64_t kLongest = std::int64_t{24} * 3600;
  const std::int64_t seconds = run.flags.Int(kStopTimeoutKey);
  swarmd::v1::AnnounceStopRequest request;
  request.set_grace_seconds(
      static_cast<std::uint32_t>(seconds < 0 ? kLongest : std::min(seconds, kLongest)));
  return CallAbout(run, Lifecycle::kAnnounceStop, service, request);
}

Status StopServices(Invocation& run, const std::vector<pb::Service>& services,
                    const Dependencies& dependencies, const LifecycleReport& report) {
  Stopping stopping(run, report);
  return ChangeInOrder(run, services, {.after = Reversed(dependencies)}, stopping);
}

Status StartServices(Invocation& run, std::vector<pb::Service> services,
                     const Dependencies& dependencies, const LifecycleReport& report,
                     const StartWait& wait) {
  SWARM_RETURN_IF_ERROR(DropNeedlessSteps(run.client, &services));
  Starting starting(run, report, false);
  return ChangeInOrder(run, services, {dependencies, wait.until_healthy, wait.limit}, starting);
}

Status RestartInOrder(Invocation& run, std::vector<pb::Service> services,
                      const LifecycleReport& report) {
  std::erase_if(services, [](const pb::Service& one) { return !OwnerOfStep(one).empty(); });
  Starting restarting(run, report, true);
  return ChangeInOrder(run, services, {.after = RestartDependencies(services)}, restarting);
}

void DropScheduledJobs(std::vector<pb::Service>* services) {
  std::erase_if(*services, [](const pb::Service& one) {
    return model::Of(one).IsScheduledJob() && !model::Of(one).IsStopped();
  });
}

Result<bool> SignalServices(Invocation& run, const std::vector<pb::Service>& services, int signal,
                            const LifecycleReport& report) {
  SWARM_ASSIGN_OR_RETURN(const auto all, ObserveAll(run.client, ServiceIds(services)));
  std::vector<pb::Service> signalled;
  for (const auto& [id, seen] : all) {
    const auto has_process = [](const TaskPtr& task) { return HasProcess(*task); };
    if (!HasLiveTasks(seen) && std::ranges::none_of(seen.tasks, has_process)) continue;
    report(seen.service, "Killing");
    SWARM_RETURN_IF_ERROR(SignalTasks(run, seen, signal));
    signalled.push_back(seen.service);
  }
  // A task that is between two restarts has no process to kill, but must stay down too.
  if (signal == SIGKILL)
    SWARM_RETURN_IF_ERROR(
        StopServices(run, signalled, {}, [](const pb::Service&, std::string_view) {}));
  if (!run.complaints.empty()) return true;
  for (const pb::Service& service : signalled) report(service, "Killed");
  return !signalled.empty();
}

}  // namespace swarm::ctl
