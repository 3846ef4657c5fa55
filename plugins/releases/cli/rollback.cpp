#include "stacks/rollback.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <optional>
#include <set>
#include <utility>

#include "compiled_commands.h"
#include "history.h"
#include "manager/payloads.h"
#include "output/words.h"
#include "registry/logins.h"
#include "services/earlier_spec.h"
#include "stacks/apply.h"
#include "stacks/data_plan.h"
#include "stacks/print.h"
#include "stacks/release.h"
#include "stacks/validate.h"
#include "storage/local_volumes.h"
#include "wait/failure_cause.h"
#include "wait/pacer.h"
#include "wait/wait.h"

namespace swarm::ctl {
namespace {

// Each write of a job runs it. One with a schedule is made to run again and again.
bool RunsOnce(const pb::ServiceSpec& spec) {
  return IsJob(spec) && !spec.annotations().labels().contains("swarm.schedule");
}

// A Compose file need not mark a migration as a job.
bool RanOnce(const swarmd::v1::ReleasedService& service) {
  return IsJob(service.spec()) ? RunsOnce(service.spec()) : service.completed();
}

// Repeats `attempt` while the managers elect a leader, for up to a minute.
Status AcrossElections(Invocation& run, const std::function<Status()>& attempt) {
  const SteadyTime end = run.environment.steady() + std::chrono::minutes(1);
  for (bool first = true;; first = false) {
    Status status = attempt();
    const bool stopped =
        status.code() == Code::kCancelled || status.code() == Code::kDeadlineExceeded;
    if (stopped || !IsUnanswered(status) || run.environment.steady() > end) return status;
    if (first) run.err += "no leader answers; trying again\n";
    run.Flush();
    if (!run.environment.pause(kPollInterval)) return status;
  }
}

class StackRollback {
 public:
  // `target` must outlive it.
  StackRollback(Invocation& run, const Release& target, bool wait)
      : run_(run),
        target_(target),
        title_(absl::StrCat("release ", target.number())),
        wait_(wait),
        logins_(run) {}

  Status Run() {
    if (target_.too_large()) {
      return {Code::kFailedPrecondition,
              title_ + " was larger than 1 MiB, and so was not kept; deploy its files again"};
    }
    // A new plan finishes what the last leader has left.
    const Status status = AcrossElections(run_, [this] { return Attempt(); });
    if (!begun_) return status;
    if (!IsUnanswered(status)) {
      (void)EndRelease(run_.client, target_.stack(), *begun_, OutcomeOf(status, wait_));
    }
    if (!status.ok()) {
      return {status.code(), absl::StrCat(status.message(),
                                          "\nto finish the rollback, run: swarmctl stack rollback ",
                                          Escaped(target_.stack()), " ", target_.number(),
                                          " --wait", ConnectionFlags(run_.flags))};
    }
    run_.out +=
        absl::StrCat("stack ", Escaped(target_.stack()), wait_ ? " runs " : " returns to ", title_,
                     "; no volume was changed, and no migration was run or undone\n");
    return status;
  }

 private:
  Status Attempt() {
    convert::Stack stack;
    stack.name = target_.stack();
    SWARM_ASSIGN_OR_RETURN(const ClusterState state, ReadClusterState(run_.client, stack, false));
    SWARM_ASSIGN_OR_RETURN(const auto left, ServicesToLeave(state));
    SWARM_RETURN_IF_ERROR(AddServices(state, left, &stack));
    std::set<std::string> spared;
    for (const auto& [name, why] : left) spared.insert(name);
    Plan plan = MakeRollbackPlan(stack, state, spared);
    for (const ServiceStep& step : plan.services) {
      if (step.action == Action::kNone) continue;
      const Status usable = CheckStillExist(run_.client, step.spec, step.stored);
      if (IsUnanswered(usable)) return usable;
      if (!usable.ok()) plan.errors.push_back(absl::StrCat(step.where, ": ", usable.message()));
    }
    SWARM_RETURN_IF_ERROR(CheckPlan(run_, stack.name, &plan));
    if (!begun_) {
      for (const std::string& warning : plan.warnings) run_.Warn(warning);
      if (!plan.unchecked.empty()) run_.Warn(plan.unchecked);
      PrintDataPlan(run_, plan);
      for (const auto& [name, why] : left) {
        run_.out +=
            Escaped(absl::StrCat("service ", name, " stays as it is, because ", why)) + "\n";
      }
      if (run_.flags.Bool("dry-run")) {
        run_.out += PlanText(plan, {});
        return Status::Ok();
      }
      swarmd::v1::BeginReleaseRequest request;
      request.set_stack(stack.name);
      request.set_target(target_.number());
      request.mutable_ignored()->Assign(spared.begin(), spared.end());
      SWARM_ASSIGN_OR_RETURN(begun_, BeginRelease(run_, std::move(request), plan));
    }
    return ApplyPlan(run_, plan, wait_);
  }

  // The reasons, by the services' names.
  Result<std::map<std::string, std::string>> ServicesToLeave(const ClusterState& state) {
    constexpr const char* kRunsOnce = "it runs only once, like a migration";
    std::map<std::string, std::string> out;
    for (const auto& [name, service] : target_.services()) {
      if (RanOnce(service)) out[name] = kRunsOnce;
    }
    std::map<std::string, std::string> later;  // the names of those that would be removed, by ID
    for (const pb::Service& service : state.services.services()) {
      if (!IsServiceOf(target_.stack(), service) || target_.services().contains(NameOf(service))) {
        continue;
      }
      // If it were removed, the next deployment would repeat it.
      if (RunsOnce(service.spec()) || state.completed.contains(service.id())) {
        out[NameOf(service)] = kRunsOnce;
      } else {
        later[service.id()] = NameOf(service);
      }
    }
    // An earlier leader deletes such volumes instead of setting them aside.
    if (later.empty() || LeaderHasDataRules(run_.client)) return out;
    ListLocalVolumesRequest request;
    request.set_refresh(true);
    const auto listed = ListLocalVolumes(run_.client, request);
    if (listed.status().code() == Code::kUnimplemented) return out;
    SWARM_RETURN_IF_ERROR(listed.status());
    for (const LocalVolume& copy : listed->volumes()) {
      const auto owner = later.find(copy.volume().slot().service_id());
      if (copy.volume().kind() != NodeVolume::SLOT || owner == later.end()) continue;
      out[owner->second] =
          absl::StrCat("a volume without a name would end with it; `swarmctl service remove ",
                       owner->second, "` removes both");
    }
    return out;
  }

  Status AddServices(const ClusterState& state, const std::map<std::string, std::string>& left,
                     convert::Stack* stack) {
    std::map<std::string, const pb::Service*> stored;
    for (const pb::Service& service : state.services.services()) {
      if (StackOf(service) == stack->name) stored[NameOf(service)] = &service;
    }
    const std::string prefix = stack->name + "_";
    std::map<std::string, const pb::ServiceSpec*> sorted;
    for (const auto& [name, service] : target_.services()) sorted[name] = &service.spec();
    for (const auto& [name, spec] : sorted) {
      if (left.contains(name)) continue;
      convert::StackService service;
      service.place = title_;
      SWARM_ASSIGN_OR_RETURN(service.spec, EarlierSpec(run_, logins_, *spec, stored[name]));
      stack->services.emplace_back(name.substr(name.starts_with(prefix) ? prefix.size() : 0),
                                   std::move(service));
    }
    return Status::Ok();
  }

  Invocation& run_;
  const Release& target_;
  const std::string title_;
  const bool wait_;
  Logins logins_;
  std::optional<swarmd::v1::BeginReleaseResponse> begun_;
};

const Release* NumberedRelease(const Releases& releases, std::uint64_t number) {
  const auto found = std::ranges::find(releases, number, &Release::number);
  return found == releases.end() ? nullptr : &*found;
}

Status RollBackStack(Invocation& run) {
  if (run.arguments.empty()) return run.Misused("stack name missing");
  if (run.arguments.size() > 2) return run.Misused("rollback takes a stack and a release's number");
  const std::string& stack = run.arguments[0];
  const bool numbered = run.arguments.size() == 2;
  const auto number = ParseUint(numbered ? run.arguments[1] : "0", 10, 64);
  if (!number.ok()) return run.Misused("a release is named by its number: " + run.arguments[1]);
  SWARM_ASSIGN_OR_RETURN(const Releases releases, HistoryOf(run.client, stack));
  const Release* target = numbered ? NumberedRelease(releases, *number) : DefaultTarget(releases);
  if (target == nullptr) {
    return {Code::kNotFound,
            Escaped(absl::StrCat("stack ", stack,
                                 numbered ? " keeps no release " + run.arguments[1]
                                          : " has no other release that converged",
                                 "; `swarmctl stack history ", stack, "` lists those it has"))};
  }
  if (target->state() != Release::CONVERGED) {
    run.Warn(absl::StrCat("release ", target->number(), " has not converged; its outcome is ",
                          OutcomeText(*target)));
  }
  return StackRollback(run, *target, ShallWait(run)).Run();
}

// Whether a rollback from one to the other would change no service.
bool RunTheSame(Release a, Release b) {
  for (Release* release : {&a, &b}) {
    const auto all = release->services();
    for (const auto& [name, service] : all) {
      if (!RanOnce(service)) continue;
      a.mutable_services()->erase(name);
      b.mutable_services()->erase(name);
    }
  }
  return !a.too_large() && ReleaseChanges(a, b, {}).empty();
}

}  // namespace

const Release* DefaultTarget(const Releases& releases) {
  if (releases.empty()) return nullptr;
  const Release& newest = releases.Get(releases.size() - 1);
  const bool converged = newest.state() == Release::CONVERGED;
  // Whoever repeats a rollback that did not finish does not want what it was to undo.
  if (newest.origin() == Release::ROLLBACK && !converged) {
    const Release* target = NumberedRelease(releases, newest.target());
    if (target != nullptr && target->state() == Release::CONVERGED) return target;
  }
  for (int i = releases.size() - 2; i >= 0; --i) {
    const Release& release = releases.Get(i);
    if (release.state() != Release::CONVERGED) continue;
    // Clients spell a service in different ways, which gives a release without a difference.
    if (!converged || !RunTheSame(release, newest)) return &release;
  }
  return nullptr;
}

Status UndoDeployment(Invocation& run, const std::string& stack,
                      const swarmd::v1::BeginReleaseResponse& begun, const Status& failure) {
  run.Complain(failure);
  run.client.RestartTimeout();
  const std::string subject = "stack " + Escaped(stack);
  Releases releases;
  const Status read = AcrossElections(run, [&]() -> Status {
    SWARM_RETURN_IF_ERROR(EndRelease(run.client, stack, begun, Release::FAILED));
    SWARM_ASSIGN_OR_RETURN(releases, ListReleases(run.client, stack));
    return Status::Ok();
  });
  if (!read.ok()) return read.WithContext(subject + " was not rolled back");
  const Release* newest = releases.empty() ? nullptr : &releases.Get(releases.size() - 1);
  const Release* target = DefaultTarget(releases);
  std::string obstacle;
  if (target == nullptr) obstacle = "no earlier release has converged";
  if (newest != nullptr && newest->number() != begun.number()) {
    obstacle = "somebody else has changed it meanwhile";
  } else if (newest != nullptr && newest->state() == Release::CONVERGED) {
    obstacle = "this deployment has changed nothing";
  }
  if (!obstacle.empty()) {
    return {Code::kAborted, absl::StrCat(subject, " was not rolled back, because ", obstacle)};
  }
  run.err += absl::StrCat("release ", begun.number(), " has failed; rolling back to release ",
                          target->number(), "\n");
  const Status undone = StackRollback(run, *target, true).Run();
  if (!undone.ok()) return undone.WithContext("the rollback of " + subject + " has failed too");
  return {Code::kAborted, absl::StrCat(subject, " was rolled back to release ", target->number())};
}

Command StackRollbackCommand() {
  std::vector<FlagSpec> flags = {
      {"dry-run", 0, FlagKind::kBool, "", "Check the rollback and show what it would change"},
      RegistryLoginFlag()};
  for (FlagSpec& flag : WaitFlags()) flags.push_back(std::move(flag));
  return {"rollback",
          {},
          "<stack> [release]",
          "Return the services of a stack to an earlier release",
          std::move(flags),
          {},
          RollBackStack,
          Completes::kNothing,
          "For example:\n"
          "  swarmctl stack rollback shop --wait\n"
          "Without a number, it returns to the last release before this one that converged.\n"
          "Services that came later are removed. No volume is changed, and no migration is run."};
}

void releases_cli::AddCommands(Command& root) {
  AddCommand(GroupOf(root, "stack"), StackHistoryCommand());
  AddCommand(GroupOf(root, "stack"), StackRollbackCommand());
}

}  // namespace swarm::ctl
