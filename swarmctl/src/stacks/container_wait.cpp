#include "stacks/container_wait.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <map>
#include <optional>
#include <vector>

#include "compose_commands/container_names.h"
#include "model/service.h"
#include "output/meter.h"
#include "rollout/start.h"
#include "rollout/tracker.h"
#include "stacks/remove.h"
#include "wait/failure_cause.h"
#include "wait/observer.h"
#include "wait/pacer.h"
#include "wait/wait.h"

namespace swarm::ctl {
namespace {

using namespace std::chrono_literals;

// Compose looks at a new container's health only after this time. So `--wait` fails there for a
// container without a health check that exits right away, and scripts rely on that.
constexpr Duration kFirstLookAtHealth = 500ms;

class ServiceWait {
 public:
  ServiceWait(Invocation& run, Meter& meter, const ServiceStep& step, const TasksBefore& before,
              bool health)
      : run_(run),
        meter_(meter),
        step_(step),
        before_(before),
        health_(health),
        tracker_({.most_failures = MostFailures(run.flags), .fresh = step.stored == nullptr}) {}

  // Returns whether the wait is over.
  Result<bool> Look(const Observation& seen) {
    const model::Service service = model::Of(seen.service);
    if (service.IsStopped() || service.RunsOnlyOnSchedule() ||
        (service.IsScheduledJob() && step_.action == Action::kNone))
      return true;
    const WallTime date = run_.environment.now();
    const bool written = step_.action != Action::kNone;
    const rollout::Start start = rollout::StartOf(seen, written ? before_.version : 0, date);
    tracker_.Advance(seen, run_.environment.steady(), date);
    line_ = step_.name() + ": " + rollout::StatusLine(start.progress);
    for (const Task* task : start.started) {
      if (named_.insert(task->slot == 0 ? task->node_id : std::to_string(task->slot)).second)
        Say(*task, before_.running.contains(task->id) ? "Running" : "Started");
    }
    if (!start.failure.empty()) return Failure("cannot start", start.failure, seen);
    // A global service may have no node to run on.
    if (start.progress.wanted == 0 && tracker_.stage() == rollout::Stage::kSettled) return true;
    // An unhealthy task does not take over from its predecessor.
    if (!start.illness.empty() && (health_ || start.progress.outdated > 0))
      return Failure("is unhealthy", start.illness, seen);
    if (!health_ && start.is_done) return true;
    if (written && !tracker_.failure().empty() && (health_ || start.progress.outdated > 0))
      return Failure("keeps failing", tracker_.failure(), seen);
    return health_ && start.is_done ? IsHealthy(seen, start) : false;
  }

  const std::string& name() const { return step_.name(); }
  const std::string& line() const { return line_; }

 private:
  Result<bool> IsHealthy(const Observation& seen, const rollout::Start& start) {
    if (model::Of(seen.service).IsJob()) return start.progress.idle();
    if (!start.progress.idle()) {
      up_since_.reset();
      return false;
    }
    bool is_new = false;
    for (const Task* task : start.started) {
      if (task->status.state == pb::COMPLETE)
        return Status(Code::kAborted, "container " + NameOfContainer(*task) + " exited (0)");
      is_new = is_new || !before_.running.contains(task->id);
    }
    const SteadyTime now = run_.environment.steady();
    if (!up_since_) up_since_ = now;
    if (is_new && !model::HasHealthCheck(step_.spec.task()) &&
        now < *up_since_ + kFirstLookAtHealth)
      return false;
    for (const Task* task : start.started) Say(*task, "Healthy");
    return true;
  }

  std::string NameOfContainer(const Task& task) const {
    const std::uint64_t number = task.slot + (model::Of(step_.spec).IsJob() ? 1 : 0);
    return ContainerName(step_.spec, std::max<std::uint64_t>(number, 1));
  }
  void Say(const Task& task, const char* what) {
    meter_.Erase();
    PrintProgress(run_, "Container", NameOfContainer(task), what);
  }
  Status Failure(const char* what, const std::string& why, const Observation& seen) {
    return WithFailureCause({Code::kAborted, "service " + name() + " " + what + ": " + why}, run_,
                            seen);
  }

  Invocation& run_;
  Meter& meter_;
  const ServiceStep& step_;
  const TasksBefore& before_;
  const bool health_;
  rollout::Tracker tracker_;
  std::set<std::string> named_;  // the slots whose start has been shown
  std::optional<SteadyTime> up_since_;
  std::string line_;
};

using ServiceWaits = std::map<std::string, ServiceWait>;  // by the service's ID

// Removes the waits that are over.
Status LookAtAll(const std::map<std::string, Observation>& all, ServiceWaits* waits) {
  for (auto wait = waits->begin(); wait != waits->end();) {
    const auto seen = all.find(wait->first);
    if (seen == all.end()) return rollout::RemovedMeanwhile(wait->second.name());
    SWARM_ASSIGN_OR_RETURN(const bool over, wait->second.Look(seen->second));
    wait = over ? waits->erase(wait) : std::next(wait);
  }
  return Status::Ok();
}

void NameRemovedContainers(Invocation& run, const Plan& plan) {
  const auto name = [&run](const pb::ServiceSpec& spec, std::uint64_t kept) {
    const std::uint64_t before = spec.has_replicated() ? spec.replicated().replicas() : 1;
    for (std::uint64_t number = before; number > kept; --number)
      PrintProgress(run, "Container", ContainerName(spec, number), "Removed");
  };
  for (const pb::Service* orphan : plan.orphans) name(orphan->spec(), 0);
  for (const ServiceStep& step : plan.services) {
    if (step.stored != nullptr && step.action != Action::kNone && step.spec.has_replicated())
      name(step.stored->spec(), step.spec.replicated().replicas());
  }
}

}  // namespace

Result<TasksBefore> ReadTasksBefore(Client& client, const Plan& plan) {
  std::vector<std::string> ids;
  for (const ServiceStep& step : plan.services) {
    if (step.stored != nullptr) ids.push_back(step.stored->id());
  }
  SWARM_ASSIGN_OR_RETURN(const auto all, ObserveAll(client, ids));
  TasksBefore out;
  for (const auto& [id, seen] : all) {
    for (const TaskPtr& task : seen.tasks) {
      out.version = std::max(out.version, task->version);
      if (task->status.state == pb::RUNNING || task->status.state == pb::STARTING)
        out.running.insert(task->id);
    }
  }
  return out;
}

Status AwaitContainers(Invocation& run, const std::string& stack, const Plan& plan,
                       const TasksBefore& before, bool health) {
  SWARM_ASSIGN_OR_RETURN(const auto stored, ServicesOf(run.client, stack));
  const SteadyTime began = run.environment.steady();
  for (const pb::Service* orphan : plan.orphans)
    SWARM_RETURN_IF_ERROR(AwaitTasksOfRemoved(run, *orphan, began));
  NameRemovedContainers(run, plan);
  Meter meter(run, "Waiting");
  ServiceWaits waits;
  for (const ServiceStep& step : plan.services) {
    const auto service = std::ranges::find(stored.services(), step.name(), &NameOf<pb::Service>);
    if (service == stored.services().end()) return rollout::RemovedMeanwhile(step.name());
    waits.try_emplace(service->id(), run, meter, step, before, health);
    if (model::Of(*service).IsStopped() && step.action != Action::kNone)
      PrintProgress(run, "Container", ContainerName(step.spec, 1), "Created");
  }
  Pacer pacer(run, "stack");
  for (;;) {
    std::vector<std::string> ids;
    for (const auto& [id, wait] : waits) ids.push_back(id);
    const SteadyTime now = run.environment.steady();
    if (const auto all = ObserveAll(run.client, ids); all.ok()) {
      pacer.Answered();
      SWARM_RETURN_IF_ERROR(LookAtAll(*all, &waits));
      if (waits.empty()) return Status::Ok();
      if (!run.flags.Bool("quiet-pull")) meter.Text(waits.begin()->second.line());
      pacer.Describe(stack, waits.begin()->second.line());
    } else {
      SWARM_RETURN_IF_ERROR(pacer.Tolerate(all.status()));
    }
    // Most containers start within moments, so look often at first.
    const Duration pause = std::clamp<Duration>((now - began) / 10, 10ms, kPollInterval);
    SWARM_RETURN_IF_ERROR(pacer.Rest(pause, run.environment.steady() - now));
  }
}

}  // namespace swarm::ctl
