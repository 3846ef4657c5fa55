#include "stacks/release.h"

#include <absl/strings/str_cat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdlib>
#include <random>
#include <set>

#include "domains/label.h"
#include "manager/adapter.h"
#include "output/words.h"
#include "rollout/history.h"
#include "rollout/rollout.h"
#include "services/gateway_warnings.h"
#include "storage/volume_notices.h"
#include "swarmd/v1/releases.calls.h"
#include "wait/failure_cause.h"
#include "wait/pacer.h"
#include "wait/rollout.h"
#include "wait/wait.h"

namespace swarm::ctl {
namespace {

// Returns "USER@HOST" for the user who runs swarmctl. Over ssh or a socket, the manager cannot tell
// administrators apart by itself.
std::string UserAtHost() {
  constexpr std::size_t kLongest = 64;
  std::array<char, kLongest + 1> host{};
  if (gethostname(host.data(), kLongest) != 0) return "";
  for (const char* variable : {"SUDO_USER", "USER"}) {
    if (const char* user = std::getenv(variable)) {
      return std::string(user).substr(0, kLongest) + "@" + host.data();
    }
  }
  return host.data();
}

void PrintNoticesOfStack(Invocation& run, const std::string& stack, const Plan& plan, bool waited) {
  const auto stored = ServicesOf(run.client, stack);
  if (!stored.ok()) return;
  std::vector<pb::Service> services;
  std::set<std::string> unchanged;
  for (const ServiceStep& step : plan.services) {
    if (step.action == Action::kNone) unchanged.insert(step.name());
    const auto found = std::ranges::find(stored->services(), step.name(), &NameOf<pb::Service>);
    if (found != stored->services().end()) services.push_back(*found);
  }
  PrintVolumeNotices(run, services, waited, &plan.data, unchanged);
  if (waited && std::ranges::any_of(services, domains::LabelOf, &pb::Service::spec))
    WarnOfGateway(run);
}

// Returns a hint on how to undo the release `number`, or "". The hint names the target release,
// because the leader may roll back before the user follows it.
std::string UndoHint(Invocation& run, const std::string& stack, std::uint64_t number) {
  swarmd::v1::ListReleasesRequest request;
  request.set_stack(stack);
  // A user who has pressed Ctrl-C should not have to wait for an unreachable manager.
  const auto listed = run.client.CallWithin(
      std::chrono::seconds(2), swarmd::v1::Releases::kListReleases, std::move(request));
  if (!listed.ok() || (*listed)->releases().empty() ||
      (*listed)->releases().rbegin()->number() != number)
    return "";
  const Release* target = rollout::DefaultTarget((*listed)->releases());
  if (target == nullptr) return "";
  return absl::StrCat("\nhint: stop and undo the release with: swarmctl stack rollback ",
                      Escaped(stack), " ", target->number(), ConnectionFlags(run.flags));
}

}  // namespace

Status RetryAcrossElections(Invocation& run, const std::function<Status()>& attempt) {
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

Result<bool> ReleaseRun::Apply(const Plan& plan) {
  constexpr int kMostPlans = 50;
  if (++plans_ > kMostPlans)
    return Status(Code::kFailedPrecondition,
                  "other users keep changing stack " + Escaped(stack_) + "; try again later");
  // The default limit starts here, so that a slow build or copy does not use it up.
  if (wait_ && plans_ == 1 && !run_.flags.Given("timeout")) run_.client.SetTimeout(kReleaseTimeout);
  swarmd::v1::ReleasePlan message = rollout::MessageOf(plan);
  message.set_wait(wait_);
  message.set_atomic(atomic_);
  message.set_starts_as_compose(as_compose_);
  message.set_max_failures(MostFailures(run_.flags));
  std::random_device random;
  const std::string id = absl::StrCat(random(), "-", random());
  is_run_by_leader_ = false;
  if (message.ByteSizeLong() > rollout::kMaxPlanBytes) {
    run_.Warn(
        "the plan is larger than 900 KiB, so the release continues only while this command runs");
  } else if (const auto submitted = Submit(message, id); !IsLacking(submitted.status())) {
    is_run_by_leader_ = true;
    SWARM_RETURN_IF_ERROR(submitted.status());
    if (submitted->stale()) return false;
    begun_ = submitted->release();
  }
  const Result<bool> applied = is_run_by_leader_ ? Watch(id) : Drive(message);
  if (has_ended_) PrintNoticesOfStack(run_, stack_, plan, wait_);
  return applied;
}

Result<swarmd::v1::ApplyReleaseResponse> ReleaseRun::Submit(const swarmd::v1::ReleasePlan& plan,
                                                            const std::string& id) {
  swarmd::v1::ApplyReleaseRequest request;
  request.set_stack(stack_);
  request.set_id(id);
  request.set_client(UserAtHost());
  request.set_target(target_);
  *request.mutable_plan() = plan;
  swarmd::v1::ApplyReleaseResponse response;
  SWARM_RETURN_IF_ERROR(RetryAcrossElections(run_, [&]() -> Status {
    if (const auto left = run_.client.TimeLeft()) {
      SetDuration(*left, request.mutable_timeout());
      SetDuration(*run_.client.timeout(), request.mutable_rollback_timeout());
    }
    SWARM_ASSIGN_OR_RETURN(response,
                           run_.client.Call(swarmd::v1::Releases::kApplyRelease, request));
    return Status::Ok();
  }));
  return response;
}

Result<bool> ReleaseRun::Watch(const std::string& id) {
  const bool detaches = target_ == 0 && !as_compose_ && run_.flags.Bool("detach");
  const auto end = WatchRollout(run_, stack_, id, detaches, as_compose_);
  if (!end.ok() && (IsUnanswered(end.status()) || end.status().cause() == Cause::kNoLeader)) {
    const bool may_undo =
        end.status().code() == Code::kCancelled && target_ == 0 && begun_->created();
    return end.status().WithMessage(absl::StrCat(
        end.status().message(), "\nhint: follow the release with: swarmctl stack watch ",
        Escaped(stack_), ConnectionFlags(run_.flags),
        may_undo ? UndoHint(run_, stack_, begun_->number()) : ""));
  }
  SWARM_RETURN_IF_ERROR(end.status());
  is_detached_ = end->goes_on;
  if (is_detached_) {
    run_.err += absl::StrCat("The release goes on; follow it with: swarmctl stack watch ",
                             Escaped(stack_), ConnectionFlags(run_.flags), "\n");
  }
  has_ended_ = !end->superseded && !is_detached_;
  SWARM_RETURN_IF_ERROR(end->status);
  return true;
}

Result<bool> ReleaseRun::Drive(const swarmd::v1::ReleasePlan& plan) {
  if (!begun_) {
    swarmd::v1::BeginReleaseRequest request;
    request.set_stack(stack_);
    request.set_client(UserAtHost());
    request.set_target(target_);
    rollout::ListPlannedWrites(plan, &request);
    const auto begun = run_.client.Call(swarmd::v1::Releases::kBeginRelease, request);
    if (IsUnanswered(begun.status())) return begun.status();
    if (!begun.ok()) run_.Warn("the release is not recorded: " + begun.status().message());
    begun_ = begun.ok() ? *begun : swarmd::v1::BeginReleaseResponse();
  }
  if (atomic_ && begun_->number() == 0 && !plan.steps().empty())
    return Status(Code::kFailedPrecondition,
                  "stack " + Escaped(stack_) +
                      " was not changed, because --atomic needs the release history, which this "
                      "leader does not keep");
  has_ended_ = true;
  SWARM_RETURN_IF_ERROR(DriveRollout(run_, stack_, plan));
  return true;
}

Status ReleaseRun::End(Release::State outcome) {
  if (is_run_by_leader_ || !begun_ || begun_->number() == 0 || outcome == Release::DEPLOYING)
    return Status::Ok();
  // A command that has changed nothing must not mark the stack's previous release as failed.
  if (outcome != Release::CONVERGED && !begun_->created()) return Status::Ok();
  swarmd::v1::EndReleaseRequest request;
  request.set_stack(stack_);
  request.set_number(begun_->number());
  request.set_state(outcome);
  return run_.client.Call(swarmd::v1::Releases::kEndRelease, request).status();
}

Status KeepPayloadsOfReleases(Client& client, Plan* plan) {
  if (plan->secrets.obsolete.empty() && plan->configs.obsolete.empty() &&
      plan->obsolete_networks.empty())
    return Status::Ok();
  SWARM_ASSIGN_OR_RETURN(const auto all, ListReleaseNeeds(client));
  std::set<std::string> kept;
  for (const auto& needs : all.needs()) {
    kept.insert(needs.payload_ids().begin(), needs.payload_ids().end());
  }
  const auto is_kept = [&kept](const auto* object) { return kept.contains(object->id()); };
  std::erase_if(plan->secrets.obsolete, is_kept);
  std::erase_if(plan->configs.obsolete, is_kept);
  std::erase_if(plan->obsolete_networks, is_kept);
  return Status::Ok();
}

}  // namespace swarm::ctl
