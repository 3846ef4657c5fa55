#include "stacks/plan.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>
#include <utility>

#include "cli/flags.h"
#include "conditions/node_report.h"
#include "constraint/needs.h"
#include "model/service.h"
#include "output/words.h"
#include "registry/reference.h"
#include "rollout/plan_text.h"
#include "rollout/tags.h"
#include "service/image_renewal.h"
#include "service/payload_version.h"
#include "service/validation.h"
#include "service/warnings.h"
#include "stacks/deleted_services.h"
#include "stacks/dependants.h"
#include "stacks/network_planner.h"
#include "stacks/obstacles.h"
#include "stacks/payload_planner.h"
#include "volumes/step_volumes.h"
#include "wait/convergence.h"

namespace swarm::ctl {
namespace {

// Keep this text equal to the start of the warning in services::PlacementWarnings.
constexpr const char* kRunsNowhere = "no node can run it yet; ";

// Leaves option::kMayStartUnhealthy out if it would be a job's only change, because any change runs
// the job again. The job gets the label with its next real change.
void SpareUnchangedJob(const std::string& stack, ServiceStep* step) {
  if (step->stored == nullptr || !model::Of(step->spec).RunsOnce() ||
      model::Of(*step->stored).Has(option::kMayStartUnhealthy))
    return;
  ServiceStep without = *step;
  option::kMayStartUnhealthy.Erase(without.spec.mutable_annotations()->mutable_labels());
  rollout::ServicePlan ignored;
  rollout::ChooseAction(stack, {}, &without, &ignored);
  if (without.action == Action::kNone) step->spec = std::move(without.spec);
}

// Returns the options that decide where a volume's files are.
pb::Mount::VolumeOptions CreationOptions(const pb::Mount::VolumeOptions& all) {
  pb::Mount::VolumeOptions out;
  *out.mutable_driver_config() = all.driver_config();
  if (out.driver_config().name().empty()) out.mutable_driver_config()->set_name("local");
  return out;
}

bool HaveSameImage(const pb::ServiceSpec& a, const pb::ServiceSpec& b) {
  return a.task().container().image() == b.task().container().image();
}

bool IsCreated(const ServiceStep& step) {
  return step.action == Action::kCreate || step.action == Action::kReplace;
}

bool StartsTasks(const ServiceStep& step) {
  return step.action == Action::kUpdate ? step.replaces_tasks : step.action != Action::kNone;
}

// Leaves the number of replicas to the autoscaler if the files give none, and keeps a number that
// they give at or above the autoscaler's minimum. 0 replicas turn the service off.
void KeepAutoscaledReplicas(const convert::StackService& service, ServiceStep* step) {
  const auto least = model::Of(step->spec).Get(option::kAutoscaleMin);
  const auto most = model::Of(step->spec).Get(option::kAutoscaleMax);
  std::uint64_t replicas = step->spec.replicated().replicas();
  if (!least || !most || replicas == 0) return;
  if (step->stored != nullptr && step->stored->spec().has_replicated() &&
      !service.key_places.contains("deploy.replicas") && !service.key_places.contains("scale"))
    replicas = std::min(step->stored->spec().replicated().replicas(), *most);
  step->spec.mutable_replicated()->set_replicas(std::max(replicas, *least));
}

// The values of option::kPreStart, a counter that is raised to rerun a service's `pre_start` steps.
// Keyed by that service's key in the Compose file.
using PreStartRuns = std::map<std::string, std::uint64_t>;

std::string_view RunNumberOf(const pb::Service& service) {
  const std::string_view value = model::Of(service).Value(option::kPreStart);
  return value.substr(0, value.find(':'));
}

// Returns the stored values of that label. The highest value counts, because a deployment may have
// failed between a step and its service.
PreStartRuns StoredPreStartRuns(const convert::Stack& stack, const ClusterState& state) {
  // Maps the name of a service with `pre_start`, and of each of its steps, to that service's key.
  std::map<std::string, std::string> owners;
  for (const auto& [key, service] : stack.services) {
    if (!service.pre_start_of.empty())
      owners[service.spec.annotations().name()] = service.pre_start_of;
  }
  PreStartRuns out;
  for (const pb::Service& service : state.services.services()) {
    const auto owner = owners.find(NameOf(service));
    if (owner == owners.end()) continue;
    if (const auto run = ParseUint(RunNumberOf(service), 10, 63); run.ok())
      out[owner->second] = std::max(out[owner->second], *run);
  }
  return out;
}

class Planner {
 public:
  Planner(const convert::Stack& stack, const ClusterState& state, bool prune, WallTime now,
          PreStartRuns pre_start_runs = {})
      : stack_(stack),
        state_(state),
        now_(now),
        prune_(prune),
        pre_start_runs_(std::move(pre_start_runs)),
        facts_(state.facts),
        secrets_(stack.name, state.secrets, state.same_secrets, now, &plan_),
        configs_(stack.name, state.configs, state.same_secrets, now, &plan_) {
    for (const pb::Node& node : facts_.nodes) names_[node.id()] = node.description().hostname();
  }

  Plan Make() && {
    plan_.as_compose = stack_.as_compose;
    networks_.PlanNetworks();
    for (const auto& [key, file] : stack_.secrets) secrets_.Add(key, file, &plan_.secrets);
    for (const auto& [key, file] : stack_.configs) configs_.Add(key, file, &plan_.configs);
    CheckVolumes();
    PlanServices();
    networks_.Finish();
    if (stack_.starts) RepeatMigrations();
    AskForNewestImages();
    for (std::size_t i = 0; i < plan_.services.size(); ++i) {
      if (!stack_.starts) {
        KeepFromStarting(&plan_.services[i]);
      } else if (stack_.as_compose && stack_.services[i].second.pre_start_of.empty()) {
        RunAgainIfExited(&plan_.services[i]);
      }
    }
    PlanPorts(state_.services.services(), &plan_);
    ReportPortClashes();
    AddEffects();
    const std::set<std::string> used = PayloadsUsedAfterwards();
    plan_.secrets.obsolete = secrets_.Obsolete(used);
    plan_.configs.obsolete = configs_.Obsolete(used);
    return std::move(plan_);
  }

  Plan CompleteRollback(rollout::ServicePlan services) && {
    static_cast<rollout::ServicePlan&>(plan_) = std::move(services);
    networks_.PlanNetworks();
    for (ServiceStep& step : plan_.services) {
      if (step.action == Action::kNone) HandleUnchangedService(&step);
      convert::StackService service;
      service.place = step.where.substr(0, step.where.find(':'));
      WarnOfService(step, ReportObstacle(service, step));
    }
    // A rollback is often urgent, so a service that can run nowhere must not block it.
    plan_.warnings.append_range(std::exchange(plan_.obstacles, {}));
    AddEffects();
    return std::move(plan_);
  }

 private:
  void AddEffects() {
    for (std::string& note : rollout::DescribeEffects(&plan_))
      plan_.notes.push_back(std::move(note));
  }

  void Refuse(const std::string& where, const std::string& text) {
    plan_.errors.push_back(absl::StrCat(where, ": ", text));
  }
  void Warn(const std::string& where, const std::string& text) {
    plan_.warnings.push_back(absl::StrCat(where, ": ", text));
  }

  // A volume keeps the driver and the options with which it was created. Compose would offer to
  // delete its data.
  void CheckVolumes() {
    std::map<std::string, const pb::Mount*> stored;
    for (const pb::Service& service : state_.services.services()) {
      if (model::StackOf(service) != stack_.name) continue;
      for (const model::Mount& mount : model::Of(service).Mounts()) {
        if (mount.Is(model::Mount::Kind::kVolume)) stored.emplace(mount.source(), &mount.spec());
      }
    }
    for (const auto& [key, volume] : stack_.volumes) {
      const auto mount = stored.find(volume.name);
      if (volume.external || mount == stored.end()) continue;
      const auto changes = DiffMessages(CreationOptions(mount->second->volume_options()),
                                        CreationOptions(volume.options));
      if (changes.empty()) continue;
      Refuse(absl::StrCat(volume.place, ": volumes.", key),
             absl::StrCat("the options of volume ", volume.name, " cannot change (",
                          ChangesText(changes),
                          "); give it another `name` to get a new volume with these options. The "
                          "old volume keeps its data"));
    }
  }

  void PlanServices() {
    std::map<std::string, const pb::Service*> stored;
    for (const pb::Service& service : state_.services.services()) {
      stored[ToLower(NameOf(service))] = &service;
    }
    // Indices into plan_.services, by the service's key in the Compose file.
    std::map<std::string, std::size_t> steps;
    std::set<std::string> names;
    plan_.services.reserve(stack_.services.size());
    for (const auto& [key, service] : stack_.services) {
      steps[key] = plan_.services.size();
      ServiceStep& step = plan_.services.emplace_back();
      step.key = key;
      step.where = absl::StrCat(service.place, ": services.", key);
      step.spec = service.spec;
      for (const auto& [needed, need] : service.needs) {
        step.needs.push_back(
            {steps.at(needed), need.condition != convert::Condition::kStarted, need.required});
      }
      const std::string name = ToLower(step.name());
      if (const Status bad = services::CheckName(step.name()); !bad.ok()) {
        Refuse(step.where, absl::StrCat("service ", step.name(), ": ", bad.message()));
      } else if (!names.insert(name).second) {
        Refuse(step.where,
               "another service has the same name except for upper and lower case; rename one of "
               "them");
      }
      if (const auto found = stored.extract(name)) step.stored = found.mapped();
      LabelPreStartRun(service, &step);
      Link(service.pre_start_of.empty() ? key : service.pre_start_of, &step);
      KeepAutoscaledReplicas(service, &step);
      ChooseActionOf(service, steps, &step);
      CheckVolumesOfStep(service, step);
      WarnOfImage(step);
      if (step.action == Action::kNone && stack_.starts) HandleUnchangedService(&step);
      WarnOfService(step, ReportObstacle(service, step));
    }
    for (const auto& [name, service] : stored) {
      if (!IsServiceOf(stack_.name, *service)) continue;
      if (stack_.left_out.contains(NameOf(*service))) {
        plan_.spared[NameOf(*service)] = "the command does not name it";
        plan_.left_out.push_back(NameOf(*service));
      } else {
        plan_.orphans.push_back(service);
      }
    }
    if (!prune_) KeepServicesOfOtherFiles(stack_, &plan_);
    for (const pb::Service* other : plan_.bystanders) {
      if (IsInFiles(stack_, *other)) plan_.left_out.push_back(NameOf(*other));
    }
    RelabelMovedServices(stack_, &plan_);
  }

  void ChooseActionOf(const convert::StackService& service,
                      const std::map<std::string, std::size_t>& steps, ServiceStep* step) {
    using convert::Recreation;
    const bool is_kept = step->stored != nullptr && service.recreation == Recreation::kNever;
    if (is_kept) {
      KeepDefinition(step);
    } else {
      LabelRenewal(service.renewal, step);
      SpareUnchangedJob(stack_.name, step);
    }
    if (!stack_.starts && step->stored != nullptr && model::Of(*step->stored).IsStopped())
      option::kStopped.Set(step->spec.mutable_annotations()->mutable_labels(), "true");
    ChooseAction(stack_.name, names_, step, &plan_);
    if (is_kept) return;
    if (service.renewal && !step->renews_image && KeepsItsTag(*step))
      step->description.push_back(rollout::NewContentText(step->spec.task().container().image()));
    if (service.recreation == Recreation::kWithNewVolumes && !IsCreated(*step)) {
      // Anonymous volumes belong to the service's ID.
      step->action = Action::kReplace;
    } else if (service.recreation == Recreation::kAlways) {
      GiveNewTasks("the command asks for new containers", step);
    }
    RestartWithDependencies(service, steps, plan_, step);
  }

  // Only the number of replicas follows the files, and a stopped service starts.
  static void KeepDefinition(ServiceStep* step) {
    pb::ServiceSpec kept = step->stored->spec();
    if (kept.has_replicated() && step->spec.has_replicated())
      *kept.mutable_replicated() = step->spec.replicated();
    option::kStopped.Erase(kept.mutable_annotations()->mutable_labels());
    step->spec = std::move(kept);
  }

  static void KeepFromStarting(ServiceStep* step) {
    for (ServiceStep::Need& need : step->needs) need.waits = false;
    const bool runs_job = model::Of(step->spec).IsJob() && step->action != Action::kNone;
    if (StartsTasks(*step) || runs_job)
      option::kStopped.Set(step->spec.mutable_annotations()->mutable_labels(), "true");
  }

  // Compose starts every container that has exited, whatever its exit code.
  void RunAgainIfExited(ServiceStep* step) const {
    if (step->stored == nullptr) return;
    if (state_.completed.contains(step->stored->id())) GiveNewTasks("it has exited", step);
    if (step->action == Action::kNone && model::Of(step->spec).RunsOnce() &&
        !model::Of(step->spec).IsScheduledJob() &&
        state_.completed_jobs.contains(step->stored->id()))
      step->action = Action::kRepeat;
  }

  void LabelPreStartRun(const convert::StackService& service, ServiceStep* step) {
    if (service.pre_start_of.empty()) return;
    std::string run = std::to_string(pre_start_runs_[service.pre_start_of]);
    if (step->stored != nullptr && RunNumberOf(*step->stored) == run) {
      // Dropping the mark would run the job again.
      run = model::Of(*step->stored).Value(option::kPreStart);
    } else if (const auto* owner = NewOwnerOf(service);
               owner != nullptr && step->key != service.pre_start_of &&
               (HaveSameImage(owner->spec, service.spec) ||
                rollout::HaveSameTag(owner->spec, service.spec))) {
      run += CanStage(*owner)
                 ? volumes::Staging{owner->spec.annotations().name(), service.lent_paths}.ToString()
                 : std::string(volumes::kBeforeFirstReplica);
    }
    option::kPreStart.Set(step->spec.mutable_task()->mutable_container()->mutable_labels(), run);
  }

  // Returns the step's service if that will get its only replica with this deployment, or null.
  const convert::StackService* NewOwnerOf(const convert::StackService& job) const {
    const auto owner = std::ranges::find(stack_.services, job.pre_start_of,
                                         [](const auto& one) { return one.first; });
    if (owner == stack_.services.end()) return nullptr;
    const pb::ServiceSpec& wanted = owner->second.spec;
    const auto is_owner = [&wanted](const pb::Service& stored) {
      return NameOf(stored) == wanted.annotations().name();
    };
    // Compose promises a step no anonymous volume of a service with several replicas.
    const bool is_new = wanted.replicated().replicas() == 1 && !model::Of(wanted).IsDisposable() &&
                        std::ranges::none_of(state_.services.services(), is_owner);
    return is_new ? &owner->second : nullptr;
  }

  // Staged volumes (volumes/staged_volumes.h) reach only a replica on the node of its steps.
  bool CanStage(const convert::StackService& owner) const {
    const auto stages = [](const pb::Node& node) {
      return node.status().state() == pb::NodeStatus::DOWN ||
             !conditions::ValueOf(node.description(), conditions::NodeFact::kFeatures).empty();
    };
    return owner.is_filled_by_steps && std::ranges::all_of(facts_.nodes, stages) &&
           (facts_.nodes.size() == 1 || model::Of(owner.spec).Has(option::kProjectNode));
  }

  // Unless it is staged, an anonymous volume is created by its service's task, after the steps.
  void CheckVolumesOfStep(const convert::StackService& service, const ServiceStep& step) {
    if (!model::Of(step.spec).Has(option::kStepOf)) return;
    if (const auto* owner = NewOwnerOf(service); owner != nullptr && CanStage(*owner)) return;
    for (const std::string& path : service.lent_paths) {
      const std::string owner = convert::ServiceName(stack_.name, service.pre_start_of);
      const auto has_it = [&](const pb::Service& stored) {
        if (NameOf(stored) != owner) return false;
        const auto mount = model::Of(stored).MountAt(path);
        return mount && mount->Is(model::Mount::Kind::kAnonymous);
      };
      if (std::ranges::any_of(state_.services.services(), has_it)) continue;
      return Refuse(
          step.where,
          absl::StrCat("the step runs before service ", service.pre_start_of,
                       " has its anonymous volume at ", path,
                       "; give that volume a name, or give the step its own with `volumes: [", path,
                       "]`"));
    }
  }

  // Replaces the names of networks, secrets and configs by IDs. `key` is that of the service in
  // the files.
  void Link(const std::string& key, ServiceStep* step) {
    pb::ServiceSpec& spec = step->spec;
    networks_.Link(step);
    secrets_.Link(&spec);
    configs_.Link(&spec);
    // The user did not ask for the default network, and no other service is on it. So it must not
    // keep the service off the only nodes that could run it.
    if (key == stack_.alone_on_default && services::RunsOnlyWithoutOverlay(spec, facts_)) {
      spec.mutable_task()->clear_networks();
      Warn("service " + step->name(),
           "it runs without the stack's default network, because its nodes have no overlay "
           "networks. Its tasks cannot find each other by name");
    }
  }

  static bool KeepsItsTag(const ServiceStep& step) {
    return step.stored != nullptr && HaveSameImage(step.stored->spec(), step.spec);
  }

  // Asks for the tag's newest image, or else keeps the label of the last such request.
  void LabelRenewal(std::optional<services::ImageOrigin> origin, ServiceStep* step) const {
    if (KeepsItsTag(*step)) {
      if (const std::string* last = model::Of(*step->stored).TextOf(option::kImageRenewal))
        option::kImageRenewal.Set(step->spec.mutable_annotations()->mutable_labels(), *last);
    }
    if (!origin) return;
    services::AskForRenewal({*origin, now_}, &step->spec);
    // A forced update would start a scheduled job, whose next run gets the image anyway.
    step->renews_image = KeepsItsTag(*step) && !model::Of(step->spec).IsScheduledJob();
  }

  // Notes if the service keeps its image although its tag has moved. Warns if a service with a
  // migration job has the label swarm.image-updates, because those updates do not run the
  // migration.
  void WarnOfImage(const ServiceStep& step) {
    const bool has_migration = std::ranges::any_of(step.needs, [&](const ServiceStep::Need& need) {
      const pb::ServiceSpec& job = plan_.services[need.step].spec;
      return need.waits && model::Of(job).RunsOnce() && rollout::HaveSameTag(job, step.spec);
    });
    if (!stack_.as_compose && KeepsItsImage(step) &&
        state_.moved_tags.contains(step.stored->id())) {
      plan_.notes.push_back("service " + step.name() +
                            " keeps its image, although its tag now points to another one; to "
                            "update it, deploy with --pull always");
    }
    const model::Service service = model::Of(step.spec);
    if (has_migration && !service.IsJob() && service.Value(option::kImageUpdates))
      Warn("service " + step.name(),
           "the label swarm.image-updates gives it new images without running its migration; "
           "remove the label, and deploy with `pull_policy: always` instead");
  }

  // Returns whether the service runs a newer image of the job's tag than the job last ran, as after
  // `service update --pull` or an image update.
  bool IsAheadOf(const ServiceStep& step, const ServiceStep& job) const {
    const auto own = state_.digests.find(step.stored == nullptr ? "" : step.stored->id());
    const auto jobs_own = state_.digests.find(job.stored->id());
    return state_.pins_tags && own != state_.digests.end() && jobs_own != state_.digests.end() &&
           !model::Of(step.spec).IsJob() &&
           registry::IsMovableTag(job.spec.task().container().image()) &&
           rollout::HaveSameTag(step.stored->spec(), job.spec) &&
           state_.first_releases.at(own->second) > state_.first_releases.at(jobs_own->second);
  }

  // Returns whether the service keeps its current image, whatever its tag refers to now.
  bool KeepsItsImage(const ServiceStep& step) const {
    if (step.stored == nullptr || model::Of(step.spec).IsJob()) return false;
    return step.action == Action::kNone ||
           (state_.pins_tags && step.action == Action::kUpdate && !step.renews_image &&
            HaveSameImage(step.spec, step.stored->spec()));
  }

  // Reruns the migrations of changed or newer services: the one-time jobs that they wait for in
  // `depends_on`. A job with a bind mount is rerun because its files on the node may have changed
  // unnoticed, and Compose runs the job each time.
  void RepeatMigrations() {
    // A service comes after its dependencies, so going backwards also covers a chain of jobs.
    for (auto step = plan_.services.rbegin(); step != plan_.services.rend(); ++step) {
      const bool keeps_tasks = step->action == Action::kUpdate && !step->replaces_tasks;
      const bool changes =
          step->action != Action::kNone && step->action != Action::kRerun && !keeps_tasks;
      for (const ServiceStep::Need& need : step->needs) {
        ServiceStep& job = plan_.services[need.step];
        if (!need.waits || job.action != Action::kNone || !model::Of(job.spec).RunsOnce()) continue;
        const bool may_have_new_files =
            (state_.moved_tags.contains(job.stored->id()) && !KeepsItsImage(*step)) ||
            (step->renews_image && HaveSameImage(step->spec, job.spec)) ||
            model::Of(job.spec).HasMount(model::Mount::Kind::kFolder);
        if ((changes && may_have_new_files) || IsAheadOf(*step, job)) job.action = Action::kRepeat;
      }
    }
  }

  // The leader gives a job or a new service the image that the stack already runs under its tag. If
  // this release gives that tag's newest image to another service, which may be written later, they
  // must ask for it too.
  void AskForNewestImages() {
    for (std::size_t i = 0; i < plan_.services.size(); ++i) {
      ServiceStep& step = plan_.services[i];
      const model::Service service = model::Of(step.spec);
      const bool runs = IsCreated(step) || (service.IsJob() && step.action != Action::kNone);
      const convert::StackService& wanted = stack_.services[i].second;
      const bool is_kept = !IsCreated(step) && wanted.recreation == convert::Recreation::kNever;
      if (!runs || is_kept || wanted.renewal || service.RunsOnlyOnSchedule() ||
          !registry::IsMovableTag(service.container().image()))
        continue;
      const auto leader = std::ranges::find_if(stack_.services, [&step](const auto& other) {
        return other.second.renewal && !model::Of(other.second.spec).IsJob() &&
               rollout::HaveSameTag(other.second.spec, step.spec);
      });
      if (leader == stack_.services.end()) continue;
      LabelRenewal(leader->second.renewal, &step);
      if (!IsCreated(step)) ChooseAction(stack_.name, names_, &step, &plan_);
    }
  }

  // Reruns an unchanged service that the restart policy has given up on, and warns of a service
  // that has failed or completed.
  void HandleUnchangedService(ServiceStep* step) {
    const bool failed = state_.given_up.contains(step->stored->id());
    if (failed && !model::Of(step->spec).Has(option::kSchedule)) {
      step->action = Action::kRerun;
    } else if (failed) {
      Warn("service " + step->name(),
           "its last run has failed; see `swarmctl service logs " + step->name() + "`");
    }
    if (state_.completed.contains(step->stored->id()) && !stack_.as_compose) {
      Warn("service " + step->name(),
           "it exited with code 0 and is not restarted. To run it once more, use `swarmctl "
           "service update --force " +
               step->name() + "`; to keep it running, add `restart: always`");
    }
  }

  // Adds an obstacle or a warning to the plan if no node can run the service. Returns whether that
  // is the case.
  bool ReportObstacle(const convert::StackService& service, const ServiceStep& step) {
    const auto obstacle = FindObstacle(step.spec, facts_);
    if (!obstacle) return false;
    const auto place = service.key_places.find(obstacle->key);
    const bool has_no_tasks = step.spec.has_replicated() && step.spec.replicated().replicas() == 0;
    // An obstacle of an unchanged service must not block changes to the other services.
    const bool refused = obstacle->certain && !has_no_tasks && step.action != Action::kNone;
    std::vector<std::string>& list = refused ? plan_.obstacles : plan_.warnings;
    list.push_back(absl::StrCat(place == service.key_places.end() ? service.place : place->second,
                                ": service ", step.name(), ": ", kRunsNowhere, obstacle->text));
    return true;
  }

  void ReportPortClashes() {
    std::vector<const pb::ServiceSpec*> specs;
    specs.reserve(plan_.services.size());
    for (const ServiceStep& step : plan_.services) specs.push_back(&step.spec);
    for (const PortClash& clash : FindPortClashes(specs, facts_)) {
      const ServiceStep& step = plan_.services[clash.service];
      const ServiceStep& other = plan_.services[clash.other];
      const bool refused =
          clash.certain && (step.action != Action::kNone || other.action != Action::kNone);
      std::vector<std::string>& list = refused ? plan_.obstacles : plan_.warnings;
      list.push_back(absl::StrCat(
          step.where, ": port ", clash.port, " is also published by service ", other.key,
          ", and two services cannot share a port number on one node, even at different "
          "addresses; choose another port, or place them on different nodes"));
    }
  }

  void WarnOfService(const ServiceStep& step, bool has_obstacle) {
    const pb::ServiceSpec* before = step.stored == nullptr ? nullptr : &step.stored->spec();
    for (const auto& warning : services::PlacementWarnings(step.spec, before, facts_)) {
      if (!has_obstacle || !warning.runs_nowhere) Warn("service " + step.name(), warning.text);
    }
    if (const std::string text = services::WarningAbout(step.spec); !text.empty()) {
      Warn(step.where, text);
    }
    if (state_.has_unencrypted_ingress && constraint::UsesIngress(step.spec)) {
      Warn("service " + step.name(),
           "requests to its domains and published ports cross between nodes on the network "
           "ingress, which is not encrypted; to encrypt it, run `swarmctl cluster update "
           "--encrypt`");
    }
  }

  std::set<std::string> PayloadsUsedAfterwards() const {
    google::protobuf::RepeatedPtrField<pb::Service> after;
    if (state_.secrets.empty() && state_.configs.empty()) return {};
    std::set<const pb::Service*> gone(plan_.orphans.begin(), plan_.orphans.end());
    for (const ServiceStep& step : plan_.services) {
      if (step.action == Action::kNone) continue;
      gone.insert(step.stored);
      pb::Service& service = *after.Add();
      *service.mutable_spec() = step.spec;
      if (step.action == Action::kUpdate) *service.mutable_previous_spec() = step.stored->spec();
    }
    for (const pb::Service& service : state_.services.services()) {
      if (!gone.contains(&service)) *after.Add() = service;
    }
    return services::PayloadsInUse(after);
  }

  const convert::Stack& stack_;
  const ClusterState& state_;
  const WallTime now_;
  const bool prune_;
  PreStartRuns pre_start_runs_;
  services::ClusterFacts facts_;  // includes the networks that are to be created
  Plan plan_;
  PayloadPlanner<Secrets> secrets_;
  PayloadPlanner<Configs> configs_;
  // The names of networks and nodes, by ID.
  std::map<std::string, std::string> names_;
  NetworkPlanner networks_{stack_, state_, &facts_, &names_, &plan_};
};

}  // namespace

Plan MakePlan(const convert::Stack& stack, const ClusterState& state, bool prune, WallTime now) {
  PreStartRuns runs = StoredPreStartRuns(stack, state);
  Plan plan = Planner(stack, state, prune, now, runs).Make();
  // As under Compose, a service and its `pre_start` steps get new containers together. If one of
  // them starts tasks, raise their shared label and plan again.
  std::set<std::string> renewed;
  for (std::size_t i = 0; i < plan.services.size(); ++i) {
    const std::string& owner = stack.services[i].second.pre_start_of;
    if (!owner.empty() && StartsTasks(plan.services[i]) && renewed.insert(owner).second)
      ++runs[owner];
  }
  if (renewed.empty()) return plan;
  return Planner(stack, state, prune, now, runs).Make();
}

Plan CompleteRollbackPlan(rollout::ServicePlan services, const ClusterState& state) {
  return Planner(convert::Stack(), state, true, WallTime()).CompleteRollback(std::move(services));
}

}  // namespace swarm::ctl
