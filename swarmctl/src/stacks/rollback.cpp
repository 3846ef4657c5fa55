#include "stacks/rollback.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "cli/registration.h"
#include "image/calls.h"
#include "output/words.h"
#include "registry/logins.h"
#include "rollout/rollback.h"
#include "rollout/rollout.h"
#include "services/earlier_spec.h"
#include "stacks/addresses.h"
#include "stacks/data_plan.h"
#include "stacks/history.h"
#include "stacks/live_mounts.h"
#include "stacks/print.h"
#include "stacks/release.h"
#include "stacks/stack_commands.h"
#include "stacks/validate.h"
#include "wait/failure_cause.h"
#include "wait/wait.h"

namespace swarm::ctl {
namespace {

class StackRollback {
 public:
  // `target` must outlive this object.
  StackRollback(Invocation& run, const Release& target, bool wait)
      : run_(run),
        target_(target),
        wait_(wait),
        logins_(run),
        release_(run, target.stack(), target.number(), wait, false) {}

  // `undone` is the release that the rollback undoes, or null.
  Status Run(const Release* undone) {
    Status status;
    (void)RetryAcrossElections(run_, [&] {
      Result<bool> applied = false;
      while (applied.ok() && !*applied) applied = Attempt();
      status = applied.status();
      // After an election, retry with a new plan, unless the leader runs the release and resumes it
      // itself.
      return release_.is_run_by_leader() ? Status::Ok() : status;
    });
    if (!release_.has_ended()) return status;
    if (!IsUnanswered(status)) (void)release_.End(rollout::OutcomeOf(status, wait_));
    if (!status.ok()) {
      return status.WithMessage(absl::StrCat(
          status.message(), "\nhint: to finish the rollback, run: swarmctl stack rollback ",
          Escaped(target_.stack()), " ", target_.number(), " --wait", ConnectionFlags(run_.flags)));
    }
    run_.out += Escaped(rollout::RollbackSummary(target_, undone, wait_)) + "\n";
    return status;
  }

 private:
  // Plans and applies the rollback once. Returns false if the plan became stale, so that another
  // attempt is needed.
  Result<bool> Attempt() {
    convert::Stack stack;
    stack.name = target_.stack();
    SWARM_ASSIGN_OR_RETURN(const ClusterState state, ReadClusterState(run_.client, stack));
    SWARM_ASSIGN_OR_RETURN(Plan plan, MakeRollbackPlan(state));
    for (const ServiceStep& step : plan.services) {
      if (step.action == Action::kNone) continue;
      const Status usable = CheckStillExist(run_.client, step.spec, step.stored);
      if (IsUnanswered(usable)) return usable;
      if (!usable.ok()) plan.errors.push_back(absl::StrCat(step.where, ": ", usable.message()));
    }
    SWARM_RETURN_IF_ERROR(CheckPlan(run_, stack.name, &plan));
    if (!std::exchange(has_printed_notices_, true)) {
      for (const std::string& warning : plan.warnings) run_.Warn(warning);
      if (!plan.unchecked.empty()) run_.Warn(plan.unchecked);
      for (std::string& note : FilesThatStay(plan.services)) plan.notes.push_back(std::move(note));
      DropWarningsOfReturningVolumes(&plan);
      PrintNotices(run_, plan);
      for (const std::string& line : SparedLines(plan)) run_.out += Escaped(line) + "\n";
    }
    if (!run_.flags.Bool("dry-run")) return release_.Apply(plan);
    run_.out += PlanText(plan, {});
    return true;
  }

  Result<Plan> MakeRollbackPlan(const ClusterState& state) {
    rollout::RollbackFacts facts{state.services.services(), state.completed};
    if (const auto images = ListImages(run_); images.ok())
      facts.tags = rollout::DigestsOfTags(*images);
    SWARM_ASSIGN_OR_RETURN(const Releases releases, ListReleases(run_.client, target_.stack()));
    facts.history = &releases;
    for (const pb::Network& network : state.networks.networks())
      facts.names[network.id()] = NameOf(network);
    for (const pb::Node& node : state.facts.nodes)
      facts.names[node.id()] = node.description().hostname();
    facts.set_login = [this](pb::ServiceSpec* spec) { return logins_.Apply(spec); };
    SWARM_ASSIGN_OR_RETURN(rollout::ServicePlan services, rollout::PlanRollback(target_, facts));
    return CompleteRollbackPlan(std::move(services), state);
  }

  Invocation& run_;
  const Release& target_;
  const bool wait_;
  Logins logins_;
  ReleaseRun release_;
  bool has_printed_notices_ = false;
};

Status RollBackStack(Invocation& run) {
  if (run.arguments.size() > 2) return run.Misused("rollback takes a stack and a release's number");
  std::vector<std::string> words = run.arguments;
  // A number alone means a release, unless a stack has that name.
  if (words.empty() || (words.size() == 1 && ParseUint(words[0], 10, 64).ok() &&
                        HistoryOf(run.client, words[0]).status().code() == Code::kNotFound)) {
    SWARM_ASSIGN_OR_RETURN(const std::string of_folder, StackOfFolder(run));
    words.insert(words.begin(), of_folder);
  }
  const std::string& stack = words[0];
  const bool numbered = words.size() == 2;
  const auto number = ParseUint(numbered ? words[1] : "0", 10, 64);
  if (!number.ok()) return run.Misused("a release is named by its number: " + words[1]);
  SWARM_ASSIGN_OR_RETURN(const Releases releases, HistoryOf(run.client, stack));
  const Release* target =
      numbered ? rollout::NumberedRelease(releases, *number) : rollout::DefaultTarget(releases);
  if (target == nullptr) {
    std::string why = " has no other release that converged";
    if (std::ranges::count(releases, Release::CONVERGED, &Release::state) > 1)
      why += ", apart from releases that have the same services or only stopped a service";
    return {Code::kNotFound,
            Escaped(absl::StrCat("stack ", stack, numbered ? " keeps no release " + words[1] : why,
                                 "; `swarmctl stack history ", stack, "` lists its releases"))};
  }
  if (target->state() != Release::CONVERGED) {
    run.Warn(absl::StrCat("release ", target->number(), " has not converged; its outcome is ",
                          rollout::OutcomeText(*target)));
  }
  const Release* undone = target == &*releases.rbegin() ? nullptr : &*releases.rbegin();
  SWARM_RETURN_IF_ERROR(StackRollback(run, *target, ShallWait(run)).Run(undone));
  if (!run.flags.Bool("dry-run")) PrintAddresses(run, stack);
  return Status::Ok();
}

Command StackRollbackCommand() {
  std::vector<FlagSpec> flags = {
      {"dry-run", 0, FlagKind::kBool, "", "Check the rollback and show what it would change"},
      RegistryLoginFlag()};
  for (FlagSpec& flag : WaitFlags()) flags.push_back(std::move(flag));
  return {
      "rollback",
      {},
      "[stack] [release]",
      "Return the services of a stack to an earlier release",
      std::move(flags),
      {},
      RollBackStack,
      Completes::kNothing,
      "Without a number, the stack returns to the last earlier release that converged\n"
      "and differs in more than its replicas. A deployment in progress is cancelled.\n"
      "Services that were added later are removed. No volume is changed, and no migration is run."};
}

const RegisteredCommand kStackRollbackCommand(StackRollbackCommand, {.group = "stack"});

}  // namespace

Status UndoDeployment(Invocation& run, ReleaseRun& failed, const Status& failure) {
  run.Complain(failure);
  run.client.RestartTimeout();
  const std::string subject = "stack " + Escaped(failed.stack());
  const std::uint64_t number = failed.begun()->number();
  Releases releases;
  const Status read = RetryAcrossElections(run, [&]() -> Status {
    SWARM_RETURN_IF_ERROR(failed.End(Release::FAILED));
    SWARM_ASSIGN_OR_RETURN(releases, ListReleases(run.client, failed.stack()));
    return Status::Ok();
  });
  if (!read.ok()) return read.WithContext(subject + " was not rolled back");
  SWARM_ASSIGN_OR_RETURN(const Release* target,
                         rollout::UndoTarget(failed.stack(), releases, number));
  run.err += absl::StrCat("release ", number, " has failed; rolling back to release ",
                          target->number(), "\n");
  const Status undone =
      StackRollback(run, *target, true).Run(rollout::NumberedRelease(releases, number));
  if (!undone.ok()) return undone.WithContext("the rollback of " + subject + " has failed too");
  return {Code::kAborted, absl::StrCat(subject, " was rolled back to release ", target->number())};
}

}  // namespace swarm::ctl
