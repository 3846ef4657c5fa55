#include "stacks/deploy.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "base/foreign_texts.h"
#include "builder/image_pulls.h"
#include "builder/stack_images.h"
#include "image/calls.h"
#include "kit/caller.h"
#include "manager/adapter.h"
#include "manager/label_check.h"
#include "model/service.h"
#include "output/words.h"
#include "rollout/equivalence.h"
#include "rollout/history.h"
#include "rollout/plan_text.h"
#include "rollout/rollback.h"
#include "rollout/rollout.h"
#include "rollout/tags.h"
#include "stacks/addresses.h"
#include "stacks/apply.h"
#include "stacks/cluster_state.h"
#include "stacks/container_wait.h"
#include "stacks/copy_calls.h"
#include "stacks/data_plan.h"
#include "stacks/deleted_services.h"
#include "stacks/lacking_variables.h"
#include "stacks/lifecycle_defaults.h"
#include "stacks/live_mounts.h"
#include "stacks/plan.h"
#include "stacks/print.h"
#include "stacks/progress_output.h"
#include "stacks/project_label.h"
#include "stacks/project_marks.h"
#include "stacks/project_mounts.h"
#include "stacks/release.h"
#include "stacks/rollback.h"
#include "stacks/takeover.h"
#include "stacks/validate.h"
#include "storage/local_volumes.h"
#include "swarmd/v1/grants.calls.h"
#include "swarmd/v1/lifecycle.calls.h"
#include "swarmkit/v1/control.calls.h"
#include "wait/failure_cause.h"
#include "wait/wait.h"

namespace swarm::ctl {
namespace {

constexpr int kMostNameConflicts = 3;

bool IsNameConflict(const std::string& error) {
  return foreign::Says(error, foreign::Phrase::kNameTaken);
}

Result<bool> WantsToWait(Invocation& run) {
  const bool detach = run.flags.Bool("detach");
  if (detach && ShallWait(run)) return run.Misused("--detach and --wait exclude each other");
  if (detach && run.flags.Bool("atomic"))
    return run.Misused("--detach and --atomic exclude each other");
  if (run.flags.Given("detach")) return !detach;
  return run.flags.Bool("atomic") || !run.flags.Given("wait") || ShallWait(run);
}

// Fails if the user's grant does not cover the stack. The leader would refuse each object of such a
// stack, but its errors hide the common cause. If the grant cannot be read, the deployment
// continues, because the leader still checks every write.
Status CheckGrantCovers(Invocation& run, const std::string& stack) {
  if (run.flags.String("credentials").empty()) return Status::Ok();
  const auto own = run.client.Call(swarmd::v1::Grants::kGetGrant, swarmd::v1::GetGrantRequest());
  if (!own.ok()) return Status::Ok();
  const auto& patterns = own->grant().stacks();
  const auto covers = [&stack](const std::string& pattern) {
    return access::MatchesStack(pattern, stack);
  };
  if (patterns.empty() || std::ranges::any_of(patterns, covers)) return Status::Ok();
  return {Code::kPermissionDenied,
          Escaped(absl::StrCat("the grant ", own->grant().name(), " does not cover the stack ",
                               stack, "; it covers only ", Join(patterns, ", ")))};
}

// A leader that cannot stop services would ignore their label, and start them.
Status CheckCanStop(Invocation& run) {
  const auto answer =
      run.client.Call(swarmd::v1::Lifecycle::kStopService, swarmd::v1::StopServiceRequest());
  return IsLacking(answer.status()) ? answer.status() : Status::Ok();
}

Status CheckCanBeUndone(Invocation& run, const std::string& stack) {
  SWARM_ASSIGN_OR_RETURN(const Releases releases, ListReleases(run.client, stack));
  for (auto release = releases.rbegin(); release != releases.rend(); ++release) {
    if (release->state() != Release::CONVERGED) continue;
    if (!release->too_large()) break;
    return {Code::kFailedPrecondition,
            absl::StrCat("stack ", Escaped(stack), " was not changed, because release ",
                         release->number(),
                         " was larger than 1 MiB and is not kept; deploy without --atomic")};
  }
  return Status::Ok();
}

// Keeps the label swarm.volumes.near where a deployment once added it, because an unchanged file
// would otherwise change the service. Such a service shares a volume with another service, and its
// label names further volumes of the stack. Any other value came from the file, and goes with it.
void KeepNearLabels(const pb::ListServicesResponse& stored, convert::Stack* stack) {
  std::map<std::string, std::set<std::string>> users;  // the names of services, by volume
  for (const auto& [key, service] : stack->services) {
    for (const model::Mount& mount : model::Of(service.spec).Mounts()) {
      if (mount.Is(model::Mount::Kind::kVolume))
        users[mount.source()].insert(service.spec.annotations().name());
    }
  }
  for (auto& [key, service] : stack->services) {
    const std::string& name = service.spec.annotations().name();
    const auto old = std::ranges::find(stored.services(), name, &NameOf<pb::Service>);
    // A label that the file sets is not overwritten.
    if (old == stored.services().end() || model::Of(service.spec).Has(option::kVolumesNear))
      continue;
    const std::string* near = model::Of(*old).TextOf(option::kVolumesNear);
    const auto is_shared = [&name](const auto& volume) {
      return volume.second.size() > 1 && volume.second.contains(name);
    };
    const auto is_of_others = [&](const std::string& volume) {
      return users.contains(volume) && !users.at(volume).contains(name);
    };
    if (near != nullptr && std::ranges::any_of(users, is_shared) &&
        std::ranges::all_of(Split(*near, ','), is_of_others))
      option::kVolumesNear.Set(service.spec.mutable_annotations()->mutable_labels(), *near);
  }
}

// Notes each service's image digest in the last release, and which services' tags refer to another
// image now.
void ReadDigests(Invocation& run, const std::string& stack, ClusterState* state) {
  const auto releases = ListReleases(run.client, stack);
  if (!releases.ok() || releases->empty()) return;
  const auto images = ListImages(run);
  const rollout::TagDigests tags =
      images.ok() ? rollout::DigestsOfTags(*images) : rollout::TagDigests();
  state->pins_tags = tags.are_pinned;
  state->first_releases = rollout::FirstReleasesOfDigests(*releases);
  for (const auto& [name, service] : releases->rbegin()->services()) {
    const std::string digest = rollout::DigestOf(service);
    if (digest.empty()) continue;
    state->digests[service.id()] = digest;
    const auto tag =
        tags.by_tag.find(rollout::FamiliarImage(service.spec().task().container().image()));
    if (tag != tags.by_tag.end() && tag->second != digest) state->moved_tags.insert(service.id());
  }
}

// Reports the release's outcome. After a failure, rolls back for --atomic unless the leader does so
// itself, or else adds a hint on how to roll back.
Status ConcludeRelease(Invocation& run, ReleaseRun& release, const Status& status, bool wait) {
  const bool atomic = run.flags.Bool("atomic");
  if (!release.has_ended() || (atomic && release.is_run_by_leader())) return status;
  if (atomic && !status.ok() && status.code() != Code::kCancelled)
    return UndoDeployment(run, release, status);
  // Errors are ignored, because the leader can also determine the outcome by itself.
  if (!IsUnanswered(status)) (void)release.End(rollout::OutcomeOf(status, wait));
  const bool hints = status.code() == Code::kAborted || (atomic && !status.ok());
  if (!hints || !release.begun()->created()) return status;
  const auto releases = ListReleases(run.client, release.stack());
  const Release* target = releases.ok() ? rollout::DefaultTarget(*releases) : nullptr;
  if (target == nullptr) return status;
  return status.WithMessage(absl::StrCat(
      status.message(), "\nhint: undo the whole release with: swarmctl stack rollback ",
      Escaped(release.stack()), " ", target->number(), ConnectionFlags(run.flags)));
}

// One run of `stack deploy` or `compose up`. Each step reads the members that the steps before it
// have set.
class Deployment {
 public:
  Deployment(Invocation& run, convert::Stack stack, bool wait, UpOptions options)
      : run_(run), stack_(std::move(stack)), wait_(wait), options_(std::move(options)) {}

  Status Run() {
    SWARM_ASSIGN_OR_RETURN(stored_, ServicesOf(run_.client, stack_.name));
    // An empty list may mean that the user's grant does not cover the stack, because a grant sees
    // only the services of its own stacks.
    if (stored_.services().empty()) SWARM_RETURN_IF_ERROR(CheckGrantCovers(run_, stack_.name));
    if (run_.flags.Bool("atomic")) SWARM_RETURN_IF_ERROR(CheckCanBeUndone(run_, stack_.name));
    SWARM_ASSIGN_OR_RETURN(facts_, ReadMountFacts(run_, stack_));
    if (run_.flags.Bool("together") && !facts_.has_data_rules())
      return facts_.data_rules.WithContext("--together cannot move stack " + Escaped(stack_.name));

    // Complete the services of the files with mounts, labels and images.
    SWARM_RETURN_IF_ERROR(AdaptMounts());
    SWARM_RETURN_IF_ERROR(AddLabels());
    SWARM_RETURN_IF_ERROR(ApplyScope(options_.scope, &stack_));
    SWARM_RETURN_IF_ERROR(GuardVariables(run_.client, stored_, &stack_));
    SWARM_ASSIGN_OR_RETURN(const ClusterTags tags, ReadTagsAfterPulls(run_, stack_));
    if (!stack_.starts && !tags.listed().has_of_stack()) SWARM_RETURN_IF_ERROR(CheckCanStop(run_));
    SWARM_RETURN_IF_ERROR(FindComposeProject(tags.listed().of_stack()));
    SWARM_ASSIGN_OR_RETURN(auto images, StackImages::Plan(run_, &stack_, stored_, tags));
    const PlannedBuilds builds = images.Builds();

    // Compare the services with the cluster.
    SWARM_RETURN_IF_ERROR(ReadState());
    PlanChanges(run_.now);
    SWARM_RETURN_IF_ERROR(ReviewPlan(builds));
    if (run_.flags.Bool("dry-run")) return PrintPlan(builds);
    run_.Flush();

    // Only the following steps change anything.
    SWARM_RETURN_IF_ERROR(images.Build());
    SWARM_RETURN_IF_ERROR(LoadCopies(run_, mounts_));
    if (!builds.empty()) SWARM_RETURN_IF_ERROR(PlanAgain());
    for (const std::string& line : rollout::BystanderLines(plan_)) {
      if (!stack_.as_compose) run_.err += "Note: " + Escaped(line) + "\n";
    }
    SWARM_RETURN_IF_ERROR(stack_.as_compose ? ApplyAndAwaitContainers() : ApplyPlan());
    // The old tasks of a release that goes on still need what the next steps remove.
    if (is_left_to_leader_) return Status::Ok();
    RemoveObsoleteObjects(run_, plan_);
    images.RemoveOldBuilds();
    run_.Flush();
    if (!stack_.as_compose || (stack_.starts && WritesServices()))
      PrintAddresses(run_, stack_.name);
    return wait_ || stack_.as_compose ? ConfirmDeliveries(run_, facts_, mounts_) : Status::Ok();
  }

 private:
  Status AdaptMounts() {
    mounts_ = PlaceMounts(facts_, &stack_);
    for (const std::string& warning : mounts_.warnings) run_.Warn(warning);
    CheckDeliveries(run_, facts_, &mounts_);
    return RemountReplacedSources(run_, facts_, &stack_, &mounts_);
  }

  Status AddLabels() {
    for (auto& [key, service] : stack_.services) {
      if (const Status bad = labels_.Settle(&service.spec); !bad.ok())
        return bad.WithMessage(Escaped(service.place + ": " + bad.message()));
    }
    KeepNearLabels(stored_, &stack_);
    stack_.marks = ProjectMarks(run_, stack_.folder);
    LabelDefiningFiles(&stack_);
    const auto nodes = run_.client.Call(pb::Control::kListNodes, pb::ListNodesRequest());
    AddLifecycleDefaults(nodes.ok() ? *nodes : pb::ListNodesResponse(), &stack_);
    return LabelProjectNode(run_, facts_, stored_, &stack_);
  }

  Status FindComposeProject(const swarmd::v1::StackImageFacts& facts) {
    pb::ListNodesResponse nodes;
    if (HasComposeContainers(facts)) {
      SWARM_ASSIGN_OR_RETURN(nodes,
                             run_.client.Call(pb::Control::kListNodes, pb::ListNodesRequest()));
    }
    takeover_ = PlanTakeover(facts, nodes, stored_, &stack_);
    for (const std::string& warning : takeover_.warnings) run_.Warn(warning);
    return Status::Ok();
  }

  Status ReadState() {
    SWARM_ASSIGN_OR_RETURN(state_, ReadClusterState(run_.client, stack_));
    if (!stored_.services().empty()) ReadDigests(run_, stack_.name, &state_);
    return Status::Ok();
  }

  void PlanChanges(WallTime now) {
    plan_ = MakePlan(stack_, state_, run_.flags.Bool("prune"), now);
  }

  // Prints the warnings and notes, and fails if the plan has errors or the managers refuse it.
  Status ReviewPlan(const PlannedBuilds& builds) {
    plan_.errors.insert(plan_.errors.begin(), mounts_.errors.begin(), mounts_.errors.end());
    plan_.notes.append_range(takeover_.notes);
    for (const std::string& warning : plan_.warnings) run_.Warn(warning);
    for (const ServiceStep& step : plan_.services) labels_.Warn(step.where, step.spec);
    if (run_.flags.Bool("no-validate")) {
      for (const std::string& obstacle : plan_.obstacles) run_.Warn(obstacle);
    }
    SWARM_RETURN_IF_ERROR(CheckOrPlanAgain(builds));
    // These come last, so that the user learns of all other errors while the project still runs.
    plan_.errors = takeover_.errors;
    if (!plan_.errors.empty()) return CheckPlan(run_, stack_.name, &plan_);
    if (!plan_.unchecked.empty()) run_.Warn(plan_.unchecked);
    if (!takeover_.volumes.empty()) {
      // Without the list, the leader's warnings stay.
      if (const auto listed = ListLocalVolumes(run_.client, {}); listed.ok())
        DropWarningsOfTakenVolumes(takeover_, *listed, &plan_.data);
    }
    PrintNotices(run_, plan_);
    if (stack_.as_compose && !WritesServices()) return Status::Ok();
    for (const std::string& choice : mounts_.choices) run_.out += Escaped(choice) + "\n";
    return Status::Ok();
  }

  Status PrintPlan(const PlannedBuilds& builds) {
    SWARM_RETURN_IF_ERROR(KeepPayloadsOfReleases(run_.client, &plan_));
    std::set<std::string> to_build;
    for (const auto& [key, build] : builds) to_build.insert(key);
    run_.out += PlanText(plan_, to_build);
    return Status::Ok();
  }

  // A plan is outdated once builds have made new images, or another user has changed the stack.
  Status PlanAgain() {
    SWARM_RETURN_IF_ERROR(ReadState());
    PlanChanges(run_.environment.now());
    return CheckOrPlanAgain();
  }

  bool WritesServices() const {
    return std::ranges::any_of(
        plan_.services, [](const ServiceStep& step) { return step.action != Action::kNone; });
  }

  // The leader's part ends with its last write, so that the next command supersedes nothing. The
  // release gets its outcome from the services' health afterwards.
  Status ApplyAndAwaitContainers() {
    SWARM_ASSIGN_OR_RETURN(const TasksBefore before, ReadTasksBefore(run_.client, plan_));
    if (options_.timeout || !run_.flags.Given("timeout"))
      run_.client.SetTimeout(options_.timeout.value_or(kReleaseTimeout));
    const std::optional<Duration> limit = run_.client.TimeLeft();
    const SteadyTime began = run_.environment.steady();
    SWARM_RETURN_IF_ERROR(ShortenGracePeriods());
    SWARM_RETURN_IF_ERROR(ApplyPlan());
    // Watching the release has extended the limit.
    if (limit)
      run_.client.SetTimeout(std::max(*limit - (run_.environment.steady() - began), Duration(1)));
    const Status started =
        AwaitContainers(run_, stack_.name, plan_, before, options_.awaits_health);
    if (started.code() != Code::kDeadlineExceeded || !options_.timeout) return started;
    return {Code::kAborted,
            "application not healthy after the time of --wait-timeout: " + started.message()};
  }

  Status ShortenGracePeriods() {
    if (!options_.stop_seconds) return Status::Ok();
    std::vector<const pb::Service*> ending = plan_.orphans;
    for (const ServiceStep& step : plan_.services) {
      if (step.stored != nullptr && step.action != Action::kNone) ending.push_back(step.stored);
    }
    for (const pb::Service* service : ending) {
      swarmd::v1::AnnounceStopRequest request;
      request.set_service_id(service->id());
      request.set_grace_seconds(*options_.stop_seconds);
      SWARM_RETURN_IF_ERROR(
          run_.client.Call(swarmd::v1::Lifecycle::kAnnounceStop, request).status());
    }
    return Status::Ok();
  }

  // A taken name is refused each time, unless another deployment of the stack has just created that
  // object. A new plan then uses the object.
  Status WriteObjectsOrPlanAgain() {
    for (int attempt = 1;; ++attempt) {
      SWARM_RETURN_IF_ERROR(KeepPayloadsOfReleases(run_.client, &plan_));
      Status written = WriteObjects(run_, &plan_);
      if (!IsNameConflict(written.message()) || attempt == kMostNameConflicts) return written;
      SWARM_RETURN_IF_ERROR(PlanAgain());
    }
  }

  // The same for the managers' check of the plan.
  Status CheckOrPlanAgain(const PlannedBuilds& builds = {}) {
    const std::vector<Status> complaints = run_.complaints;
    const bool is_sound = plan_.errors.empty();
    for (int attempt = 1;; ++attempt) {
      Status checked = CheckPlan(run_, stack_.name, &plan_, builds);
      if (!is_sound || std::ranges::none_of(plan_.errors, IsNameConflict) ||
          attempt == kMostNameConflicts)
        return checked;
      run_.complaints = complaints;
      SWARM_RETURN_IF_ERROR(ReadState());
      PlanChanges(run_.environment.now());
    }
  }

  Status ApplyPlan() {
    ReleaseRun release(run_, stack_.name, 0, wait_, run_.flags.Bool("atomic"));
    if (stack_.as_compose) release.StartAsCompose();
    for (;;) {
      SWARM_RETURN_IF_ERROR(WriteObjectsOrPlanAgain());
      if (stack_.as_compose && plan_.services.empty() && plan_.orphans.empty()) return Status::Ok();
      const Result<bool> applied = release.Apply(plan_);
      const bool is_outdated = applied.ok() && !*applied;
      is_left_to_leader_ = release.is_detached();
      if (!is_outdated) return ConcludeRelease(run_, release, applied.status(), wait_);
      SWARM_RETURN_IF_ERROR(PlanAgain());
    }
  }

  Invocation& run_;
  convert::Stack stack_;
  const bool wait_;
  const UpOptions options_;
  bool is_left_to_leader_ = false;
  LabelCheck labels_{run_};
  MountFacts facts_;
  MountReport mounts_;
  Takeover takeover_;
  pb::ListServicesResponse stored_;  // the stack's services before this deployment
  ClusterState state_;
  Plan plan_;  // points into state_
};

}  // namespace

std::vector<FlagSpec> DeployFlags() {
  std::vector<FlagSpec> out = {
      {"prune", 0, FlagKind::kBool, "",
       "Also remove the services of inactive profiles, other files and other clients"},
      {"together", 0, FlagKind::kBool, "",
       "Move the services of an older stack to one node, except those that are set to run across "
       "the cluster"},
      {"service", 0, FlagKind::kStrings, "",
       "Deploy only these services and their dependencies; the others stay as they are"},
      {"no-deps", 0, FlagKind::kBool, "", "With --service, leave the dependencies as they are too"},
      {"force-recreate", 0, FlagKind::kBool, "", "Also replace the tasks of unchanged services"},
      {"dry-run", 0, FlagKind::kBool, "", "Check the deployment and show what it would change"},
      {"no-validate", 0, FlagKind::kBool, "",
       "Skip the checks that the managers accept the stack and that a node can run each service"},
      {"atomic", 0, FlagKind::kBool, "", "Roll the stack back if the deployment fails", "Waiting"},
      {"detach", 'd', FlagKind::kBool, "", "Return at once, and let the leader finish the release",
       "Waiting"}};
  for (FlagSpec& flag : StackImageFlags()) out.push_back(std::move(flag));
  for (FlagSpec& flag : WaitFlags(/*by_default=*/true)) out.push_back(std::move(flag));
  return out;
}

Status DeployStack(Invocation& run, convert::Stack stack) {
  SWARM_ASSIGN_OR_RETURN(const bool wait, WantsToWait(run));
  DeployScope scope{.services = std::nullopt, .with_dependencies = !run.flags.Bool("no-deps")};
  if (run.flags.Given("service")) scope.services = run.flags.Strings("service");
  if (scope.services && scope.services->empty()) return run.Misused("--service names no service");
  if (run.flags.Bool("force-recreate")) scope.of_named = convert::Recreation::kAlways;
  return Deployment(run, std::move(stack), wait, {.scope = std::move(scope)}).Run();
}

Status BringUp(Invocation& run, convert::Stack stack, const UpOptions& options) {
  stack.as_compose = true;
  if (options.removes_orphans) {
    stack.removal = convert::Removal::kAll;
  } else if (!stack.origins.removes_orphans) {
    stack.removal = convert::Removal::kNone;
  }
  ProgressOutput output(run);
  const std::optional<Duration> own_timeout = run.client.timeout();
  Status status = Deployment(output.run(), std::move(stack), false, options).Run();
  // What follows, such as the logs or a one-off command, is not part of the release.
  if (status.ok()) run.client.SetTimeout(own_timeout);
  return status;
}

}  // namespace swarm::ctl
