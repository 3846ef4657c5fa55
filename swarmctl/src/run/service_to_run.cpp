#include "run/service_to_run.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "builder/image_pulls.h"
#include "builder/stack_images.h"
#include "cli/errors.h"
#include "compose/paths.h"
#include "manager/resolve.h"
#include "model/service.h"
#include "output/words.h"
#include "registry/pinning.h"
#include "registry/reference.h"
#include "run/dependencies.h"
#include "stacks/apply.h"
#include "stacks/copy_calls.h"
#include "stacks/former_name.h"
#include "stacks/mount_facts.h"
#include "stacks/plan.h"
#include "stacks/progress_output.h"
#include "stacks/project_files.h"
#include "stacks/project_label.h"
#include "stacks/project_mounts.h"
#include "stacks/scope.h"
#include "stacks/short_names.h"
#include "stacks/stack_commands.h"
#include "stacks/stored_variables.h"
#include "swarm/times.h"

namespace swarm::ctl {
namespace {

convert::StackService& ServiceOfKey(convert::Stack& stack, const std::string& key) {
  return std::ranges::find(stack.services, key, [](const auto& one) { return one.first; })->second;
}

Result<Flags> WithFlagValue(Flags flags, const std::string& name, const std::string& value) {
  flags.Shadow({{name, 0, FlagKind::kString, "", ""}});
  SWARM_RETURN_IF_ERROR(flags.Imply(name, value));
  return flags;
}

// A path is placed for all services that mount it or a part of it. Other paths are of no concern to
// the run, so they are neither packed nor checked.
void DropUnrelatedBinds(const std::string& key, convert::Stack* stack) {
  const auto source_of = [](const convert::StackService& service, const convert::Bind& bind) {
    return model::Of(service.spec).Mounts().at(static_cast<std::size_t>(bind.mount)).source();
  };
  const convert::StackService& own = ServiceOfKey(*stack, key);
  for (auto& [other_key, other] : stack->services) {
    if (other_key == key) continue;
    std::erase_if(other.binds, [&](const convert::Bind& theirs) {
      return theirs.path.empty() || std::ranges::none_of(own.binds, [&](const convert::Bind& ours) {
               const std::string a = source_of(own, ours);
               const std::string b = source_of(other, theirs);
               return !ours.path.empty() && (model::IsWithin(a, b) || model::IsWithin(b, a));
             });
    });
  }
}

void KeepCopiesOf(const pb::ServiceSpec& spec, MountReport* mounts) {
  const model::Service service = model::Of(spec);
  const auto copies = service.MembersOf(option::kCopy);
  std::erase_if(mounts->uploads, [&copies](const auto& upload) {
    return !std::ranges::contains(copies | std::views::values, upload.second.reference);
  });
  std::erase_if(mounts->deliveries, [&service](const PlannedDelivery& delivery) {
    return !std::ranges::contains(service.Mounts(), delivery.volume, &model::Mount::source);
  });
}

// Reduces the stack to one service and the objects that it uses, so that nothing else is written.
void KeepOnly(const std::string& key, convert::Stack* stack) {
  convert::StackService service = ServiceOfKey(*stack, key);
  const pb::TaskSpec& task = service.spec.task();
  for (const auto& [other_key, other] : stack->services) {
    if (!service.build && other.spec.task().container().image() == task.container().image())
      service.build = other.build;
    if (other_key != key) stack->left_out.emplace(other.spec.annotations().name());
  }
  service.needs.clear();
  service.spec.mutable_endpoint()->clear_ports();
  stack->services = {{key, std::move(service)}};
  DropUnusedObjects(stack);
}

// Returns from where the next `compose up` takes a newer image for the deployed services with this
// tag. A job and a service that is not deployed follow them.
std::optional<services::ImageOrigin> RenewalOfTag(const std::string& image,
                                                  const pb::ListServicesResponse& stored,
                                                  const ClusterTags& tags) {
  for (const pb::Service& service : stored.services()) {
    const model::Service meaning = model::Of(service);
    if (meaning.IsJob() || meaning.container().image() != image) continue;
    if (tags.WasReplaced(service.spec())) return services::ImageOrigin::kNode;
    const auto last = services::RenewalOf(meaning);
    const WallTime pulled_at = last ? last->at : ToWallTime(service.meta().created_at());
    if (const auto origin = tags.OriginOfNewerPull(service.spec(), pulled_at)) return origin;
  }
  return std::nullopt;
}

// The steps of a deployment for one service, up to where the service would be written.
class RunPreparation {
 public:
  RunPreparation(Invocation& run, convert::Stack stack, std::string key)
      : run_(run), stack_(std::move(stack)), key_(std::move(key)) {}

  Result<ServiceToRun> Run() {
    SWARM_ASSIGN_OR_RETURN(stored_, ServicesOf(run_.client, stack_.name));
    const pb::EndpointSpec endpoint = wanted().spec.endpoint();
    SWARM_RETURN_IF_ERROR(AdaptMounts());
    SWARM_RETURN_IF_ERROR(ProvideImage());
    ServiceToRun out{.service = {}, .deployed = {}, .volumes = stack_.volumes, .renewal = renewal_};
    SWARM_ASSIGN_OR_RETURN(*out.service.mutable_spec(), ProvideObjects());
    *out.service.mutable_spec()->mutable_endpoint() = endpoint;
    const auto old =
        std::ranges::find(stored_.services(), NameOf(out.service), &NameOf<pb::Service>);
    if (old != stored_.services().end()) {
      out.service.set_id(old->id());
      out.deployed = old->spec();
    }
    return out;
  }

 private:
  convert::StackService& wanted() { return ServiceOfKey(stack_, key_); }
  bool is_dry() const { return run_.flags.Bool("dry-run"); }

  Status AdaptMounts() {
    SWARM_ASSIGN_OR_RETURN(const MountFacts facts, ReadMountFacts(run_, stack_));
    DropUnrelatedBinds(key_, &stack_);
    mounts_ = PlaceMounts(facts, &stack_);
    KeepCopiesOf(wanted().spec, &mounts_);
    CheckDeliveries(run_, facts, &mounts_);
    for (const std::string& warning : mounts_.warnings) run_.Warn(warning);
    if (!mounts_.errors.empty()) return Bad(Escaped(mounts_.errors.front()));
    if (std::ranges::none_of(stored_.services(), [this](const pb::Service& one) {
          return NameOf(one) == wanted().spec.annotations().name();
        })) {
      for (const std::string& choice : mounts_.choices) run_.err += Escaped(choice) + "\n";
    }
    NoteSharedFiles();
    NoteWritableCopies();
    SWARM_RETURN_IF_ERROR(LabelProjectNode(run_, facts, stored_, &stack_));
    KeepOnly(key_, &stack_);
    return Status::Ok();
  }

  // The command needs the changed files and the data, and these are in one volume.
  void NoteSharedFiles() {
    for (const PlannedDelivery& delivery : mounts_.deliveries) {
      const auto shares = [&delivery](const pb::Service& one) {
        const model::Service other = model::Of(one);
        return !other.IsJob() && !other.IsStopped() &&
               std::ranges::contains(other.Mounts(), delivery.volume, &model::Mount::source);
      };
      if (!delivery.is_new || std::ranges::none_of(stored_.services(), shares)) continue;
      run_.err += "Note: the running tasks see the changed files of " + Escaped(delivery.path) +
                  " until the command ends\n";
    }
  }

  // Under Compose, the files that a command generates appear in the project's folder.
  void NoteWritableCopies() {
    const model::Service service = model::Of(wanted().spec);
    std::vector<std::string> commands;
    for (const model::Mount& mount : service.Mounts()) {
      const auto copy =
          std::ranges::find(mounts_.deliveries, mount.source(), &PlannedDelivery::volume);
      if (!mount.writable() || copy == mounts_.deliveries.end()) continue;
      const std::string& part = mount.spec().volume_options().subpath();
      const std::string path = copy->is_file || part.empty() ? copy->path : copy->path + "/" + part;
      const bool is_file =
          KindOfSource(compose::JoinPath(stack_.folder, path)) == SourceKind::kFile;
      commands.push_back(absl::StrCat("`swarmctl cp ", wanted().spec.annotations().name(), ":",
                                      mount.target(), is_file ? " " : "/. ", path, "`"));
    }
    if (commands.empty()) return;
    run_.err +=
        "Note: files that the command writes stay in the cluster; while the service runs, "
        "fetch them with " +
        Escaped(Join(commands, " and ")) + "\n";
  }

  // The job gets the image that the next `compose up` would deploy. Without a digest or a renewal,
  // that is the image of the deployed services with the same tag.
  Status ProvideImage() {
    convert::PullPolicy& policy = wanted().pull;
    if (policy.kind == convert::PullPolicy::kUnset) policy.kind = convert::PullPolicy::kMissing;
    const bool pulls = run_.flags.Given("pull") ? run_.flags.String("pull") == "always"
                                                : policy.kind == convert::PullPolicy::kAlways;
    Flags flags = run_.flags;
    if (pulls) {
      SWARM_ASSIGN_OR_RETURN(flags, WithFlagValue(flags, "resolve-image", "always"));
    }
    ProgressOutput output(run_, std::move(flags));
    SWARM_ASSIGN_OR_RETURN(const ClusterTags tags, ReadTagsAfterPulls(output.run(), stack_));
    SWARM_ASSIGN_OR_RETURN(auto images, StackImages::Plan(output.run(), &stack_, stored_, tags));
    if (!is_dry()) SWARM_RETURN_IF_ERROR(images.BuildForOneOff());
    std::string& image = *wanted().spec.mutable_task()->mutable_container()->mutable_image();
    if (!registry::IsMovableTag(image)) return Status::Ok();
    const auto renewal = wanted().renewal ? wanted().renewal : RenewalOfTag(image, stored_, tags);
    if (const std::string digest = tags.LoadedDigest(TaggedName(image)); digest.empty()) {
      renewal_ = renewal;
    } else if (renewal) {
      image += "@" + digest;
    }
    return Status::Ok();
  }

  // Returns the specification with the IDs of the objects.
  Result<pb::ServiceSpec> ProvideObjects() {
    SWARM_ASSIGN_OR_RETURN(const auto state, ReadClusterState(run_.client, stack_));
    Plan plan = MakePlan(stack_, state, false, run_.now);
    if (plan.errors.empty()) plan.errors = plan.obstacles;
    if (!plan.errors.empty()) return Bad(Escaped(plan.errors.front()));
    if (!is_dry()) {
      SWARM_RETURN_IF_ERROR(LoadCopies(run_, mounts_));
      SWARM_RETURN_IF_ERROR(WriteObjects(run_, &plan));
    }
    return std::ranges::find(plan.services, key_, &ServiceStep::key)->spec;
  }

  Invocation& run_;
  convert::Stack stack_;
  const std::string key_;
  pb::ListServicesResponse stored_;
  MountReport mounts_;
  std::optional<services::ImageOrigin> renewal_;
};

// Returns nothing if there are no files here, and none were named.
Result<std::optional<compose::Project>> ReadProjectFor(compose::Sources sources,
                                                       const std::string& name) {
  sources.service = name;
  auto project = ReadProjectOf(sources);
  if (project.ok()) return std::optional(*std::move(project));
  if (project.status().code() == Code::kNotFound) return std::optional<compose::Project>();
  return Bad("cannot look for service " + Escaped(name) +
             " in the Compose files: " + project.status().message());
}

}  // namespace

Result<RunSource> FindRunSource(Invocation& run, const std::string& name) {
  const bool names_files = std::ranges::any_of(
      ComposeFileFlags(), [&run](const FlagSpec& flag) { return run.flags.Given(flag.name); });
  compose::Sources sources = SourcesOf(run);
  sources.name = run.flags.String("stack");
  const auto found = FindService(run.client, name);
  if (IsUnanswered(found.status())) return found.status();
  // The folder is of no concern to a service of another stack, unless its name is a key there.
  if (found.ok() && NameOf(*found) == name && !names_files) {
    const auto here = compose::ReadProjectName(sources);
    const auto is_key = [&] {
      const auto files = ReadProjectFor(sources, name);
      return files.ok() && *files && !(*files)->service.empty();
    };
    if (!here.ok() || (*here != model::StackOf(*found) && !is_key())) return RunSource{{}, *found};
  }
  SWARM_ASSIGN_OR_RETURN(auto project, ReadProjectFor(sources, name));
  if (project && !project->service.empty()) return RunSource{std::move(project), {}};
  if (names_files)
    return Status(Code::kNotFound, "the Compose files have no service " + Escaped(name));
  if (!sources.name.empty()) return FindRunSourceByKey(run, name);
  if (found.ok()) return RunSource{{}, *found};
  if (found.status().code() != Code::kNotFound) return found.status();
  SWARM_ASSIGN_OR_RETURN(auto of_stack, FindServiceByShortName(run, name));
  if (!of_stack) return found.status();
  // An alias, such as a `container_name`, may stand for a service of these files.
  if (project && model::StackOf(*of_stack) == project->name && NameOf(*of_stack) != name)
    return FindRunSource(run, NameOf(*of_stack));
  return RunSource{{}, std::move(of_stack)};
}

Result<RunSource> FindRunSourceByKey(Invocation& run, const std::string& key) {
  compose::Sources sources = SourcesOf(run);
  if (run.flags.Given("stack")) sources.name = run.flags.String("stack");
  SWARM_ASSIGN_OR_RETURN(auto project, ReadProjectFor(sources, key));
  const Status unknown(Code::kNotFound, "no such service: " + Escaped(key));
  if (project && project->service != key) return unknown;
  if (project) return RunSource{std::move(project), {}};
  const std::string stack = sources.name.empty()
                                ? sources.environment("COMPOSE_PROJECT_NAME").value_or("")
                                : sources.name;
  if (stack.empty()) {
    return Status(
        Code::kNotFound,
        "no configuration file provided: not found\n"
        "hint: go to the project's folder, or name its file with -f or the project with -p");
  }
  SWARM_ASSIGN_OR_RETURN(const auto stored, ServicesOf(run.client, stack));
  const auto found =
      std::ranges::find(stored.services(), convert::ServiceName(stack, key), &NameOf<pb::Service>);
  if (found == stored.services().end()) return unknown;
  return RunSource{{}, *found};
}

Result<ServiceToRun> PrepareServiceToRun(Invocation& run, const RunSource& source) {
  if (source.deployed) return ServiceToRun{*source.deployed, source.deployed->spec(), {}};
  const compose::Project& project = source.project.value();
  Flags flags = run.flags;
  if (flags.Bool("quiet")) {
    SWARM_ASSIGN_OR_RETURN(flags, WithFlagValue(flags, "progress", "quiet"));
  }
  // Standard output belongs to the user's command.
  ProgressOutput output(run, std::move(flags));
  Invocation& preparation = output.run();
  SWARM_RETURN_IF_ERROR(CheckNoVariableIsWithheld(project));
  SWARM_ASSIGN_OR_RETURN(convert::Stack stack, ConvertProject(preparation, project));
  // The check takes an argument for the name of the stack.
  const bool names_stack = run.flags.Given("stack") || run.flags.Given("project-name");
  Invocation check(run.client, preparation.environment, run.flags,
                   std::vector(names_stack ? 1 : 0, project.name));
  SWARM_RETURN_IF_ERROR(CheckFormerName(check, project.naming, &stack));
  SWARM_RETURN_IF_ERROR(
      StartDependencies(preparation, stack, project.service, source.of_dependencies));
  return RunPreparation(preparation, std::move(stack), project.service).Run();
}

}  // namespace swarm::ctl
