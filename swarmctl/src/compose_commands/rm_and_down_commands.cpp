// swarmctl compose rm and down.
#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "builder/build_names.h"
#include "compose_commands/container_names.h"
#include "compose_commands/containers.h"
#include "compose_commands/group.h"
#include "compose_commands/lifecycle_progress.h"
#include "convert/fields.h"
#include "convert/stack.h"
#include "image/calls.h"
#include "model/service.h"
#include "output/words.h"
#include "registry/reference.h"
#include "stacks/cluster_state.h"
#include "stacks/remove.h"

namespace swarm::ctl {
namespace {

StackParts PartsToRemove(Invocation& run, const Selection& selection, LifecycleReport report) {
  return {.stack = selection.stack,
          .services = selection.services,
          .anonymous_volumes = run.flags.Bool("volumes"),
          .on_service = std::move(report),
          .on_object = [&run](std::string_view kind, std::string_view name, std::string_view word) {
            // Compose has no objects for secrets and configs.
            if (kind == "Network" || kind == "Volume") PrintProgress(run, kind, name, word);
          }};
}

// Whether all containers of the service have ended for good. A job waits for its schedule.
bool HasEnded(const pb::Service& service, const std::vector<ComposeContainer>& containers) {
  bool has_container = false;
  for (const ComposeContainer& one : containers) {
    if (one.service->id() != service.id()) continue;
    const bool is_wanted =
        one.task().desired_state() <= pb::COMPLETE && one.task().status().state() <= pb::RUNNING;
    if (one.IsUp() || is_wanted) return false;
    has_container = true;
  }
  return model::Of(service).IsStopped() || (has_container && !model::Of(service).IsScheduledJob());
}

Result<std::vector<pb::Service>> EndedServices(Invocation& run,
                                               const std::vector<pb::Service>& services) {
  SWARM_ASSIGN_OR_RETURN(const auto containers, ListContainers(run.client, services));
  std::vector<pb::Service> ended;
  for (const pb::Service& service : services) {
    if (OwnerOfStep(service).empty() && HasEnded(service, containers)) ended.push_back(service);
  }
  return WithSteps(std::move(ended), services);
}

// The leader removes the job of a `run` that has lost its client only after a while. Until then,
// the job would hold the networks and volumes.
Status IncludeEndedRuns(Invocation& run, Selection* selection) {
  std::vector<pb::Service> jobs;
  for (const pb::Service& service : selection->all) {
    if (model::Of(service).IsOneOff() &&
        !std::ranges::contains(selection->services, service.id(), &pb::Service::id))
      jobs.push_back(service);
  }
  if (jobs.empty()) return Status::Ok();
  SWARM_ASSIGN_OR_RETURN(const auto containers, ListContainers(run.client, jobs));
  for (const pb::Service& job : jobs) {
    if (HasEnded(job, containers)) selection->services.push_back(job);
  }
  return Status::Ok();
}

Result<bool> AgreesToRemoval(Invocation& run, const std::vector<pb::Service>& services) {
  SWARM_ASSIGN_OR_RETURN(const auto containers, NamesOfContainers(run, services));
  std::vector<std::string> names;
  for (const auto& [id, own] : containers) names.append_range(own);
  std::ranges::sort(names);
  const bool asks = !run.flags.Bool("force");
  run.out +=
      "Going to remove " + Escaped(Join(names, ", ")) + (asks ? "\nAre you sure? [y/N] " : "\n");
  run.Flush();
  if (!asks) return true;
  // Compose reads a piped answer too.
  SWARM_ASSIGN_OR_RETURN(const std::string input,
                         run.environment.read_answer
                             ? Result<std::string>(run.environment.read_answer())
                             : run.environment.read(""));
  const std::string answer = ToLower(Trim(input.substr(0, input.find('\n'))));
  return answer == "y" || answer == "yes";
}

Status ComposeRemove(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(Selection selection, SelectWithSteps(run));
  const bool stops = run.flags.Bool("stop");
  if (!stops) {
    SWARM_ASSIGN_OR_RETURN(selection.services, EndedServices(run, selection.services));
  }
  if (selection.services.empty()) {
    run.err += "No stopped containers\n";
    return Status::Ok();
  }
  SWARM_ASSIGN_OR_RETURN(const bool agrees, AgreesToRemoval(run, selection.services));
  if (!agrees) return Status::Ok();
  // Somebody may have started a service while the question was open.
  if (!stops && !run.flags.Bool("force")) {
    SWARM_ASSIGN_OR_RETURN(const auto now, DeployedServices(run, selection.stack));
    SWARM_ASSIGN_OR_RETURN(const auto ended, EndedServices(run, now));
    std::erase_if(selection.services, [&ended](const pb::Service& one) {
      return !std::ranges::contains(ended, one.id(), &pb::Service::id);
    });
  }
  SWARM_ASSIGN_OR_RETURN(const auto report, ReportContainers(run, selection.services));
  const auto without_stops = [&report](const pb::Service& service, std::string_view word) {
    if (!word.starts_with("Stop")) report(service, word);
  };
  return RemoveStackParts(
             run, PartsToRemove(run, selection, stops ? report : LifecycleReport(without_stops)))
      .status();
}

// With "local", only the images count that were built for services without an `image`. The files
// count too, because an earlier `down` may have removed the services.
std::vector<registry::Reference> ImagesOfProject(const Invocation& run,
                                                 const Selection& selection) {
  std::vector<registry::Reference> out;
  const auto add = [&](const std::string& key, const std::string& image) {
    const std::string built = selection.stack + "-" + key;
    const auto reference = registry::ParseReference(image.empty() ? built : image);
    if (reference.ok() && (run.flags.String("rmi") == "all" || reference->FamiliarName() == built))
      out.push_back(*reference);
  };
  for (const pb::Service& service : selection.services)
    add(ServiceKey(service), service.spec().task().container().image());
  if (!selection.project) return out;
  for (const config::Entry& entry :
       convert::Fields(selection.project->root)["services"].entries()) {
    if (run.arguments.empty() || std::ranges::contains(run.arguments, entry.key))
      add(entry.key, convert::Fields(entry.value)["image"].text());
  }
  return out;
}

// Each build has a tag of its own, so a name stands for all its builds too.
bool IsImageOrItsBuild(const std::string& stored, const registry::Reference& wanted) {
  const std::string name = wanted.registry + "/" + wanted.repository;
  if (wanted.tag.empty()) return stored == name + "@" + wanted.digest;
  const std::string tagged = name + ":" + wanted.tag;
  return stored == tagged || stored == BuildName(tagged, BuildIdIn(stored)) ||
         stored == OneOffBuildName(tagged, BuildIdIn(stored));
}

Status RemoveImagesOf(Invocation& run, const Selection& selection) {
  const std::vector<registry::Reference> wanted = ImagesOfProject(run, selection);
  SWARM_ASSIGN_OR_RETURN(const auto stored, ListImages(run));
  std::set<std::string> names;
  for (const auto& image : stored.images()) {
    const auto matches = [&image](const registry::Reference& one) {
      return IsImageOrItsBuild(image.name(), one);
    };
    if (std::ranges::any_of(wanted, matches)) names.insert(image.name());
  }
  for (const std::string& name : names) {
    const Status status =
        run.flags.Bool("dry-run") ? Status::Ok() : RemoveImage(run, name, false).status();
    if (status.code() == Code::kNotFound) continue;
    PrintProgress(run, "Image", name, "Removing");
    if (status.ok()) {
      PrintProgress(run, "Image", name, "Removed");
    } else if (IsUnanswered(status)) {
      return status;
    } else {
      run.Warn("image " + name + " stays: " + Split(status.message(), '\n').front());
    }
  }
  return Status::Ok();
}

// As under Compose, the data of services and volumes that the files no longer define stays.
void LimitToFiles(const Invocation& run, const compose::Project& project, StackParts* parts) {
  parts->declared_payloads = convert::OwnPayloadNames(project);
  parts->external_volumes = convert::ExternalVolumeNames(project);
  std::set<std::string>& deletable = parts->deletable_volumes.emplace();
  for (const config::Entry& entry : convert::Fields(project.root)["volumes"].entries())
    deletable.insert(convert::VolumeName(project, entry.key));
  if (!run.arguments.empty()) return;
  parts->declared_volumes = convert::UsedVolumeNames(project);
  parts->earlier_services = convert::ServiceNames(project);
}

Status ComposeDown(Invocation& run) {
  const std::string images = run.flags.String("rmi");
  if (!images.empty() && images != "all" && images != "local")
    return {Code::kInvalidArgument,
            "invalid value for --rmi: \"" + Escaped(images) + "\"; use local or all"};
  SWARM_ASSIGN_OR_RETURN(Selection selection, SelectWithSteps(run));
  SWARM_RETURN_IF_ERROR(IncludeOrphans(run, &selection));
  SWARM_RETURN_IF_ERROR(IncludeEndedRuns(run, &selection));
  SWARM_ASSIGN_OR_RETURN(auto report, ReportContainers(run, selection.services));
  StackParts parts = PartsToRemove(run, selection, std::move(report));
  parts.shared_objects = true;
  parts.named_volumes = parts.anonymous_volumes;
  parts.declared_payloads.emplace();
  if (selection.project) {
    LimitToFiles(run, *selection.project, &parts);
  } else if (run.arguments.empty()) {
    parts.earlier_services.reset();
  }
  SWARM_ASSIGN_OR_RETURN(const bool has_found, RemoveStackParts(run, parts));
  if (!has_found && !selection.project)
    run.Warn("No resource found to remove for project \"" + selection.stack + "\".");
  return images.empty() ? Status::Ok() : RemoveImagesOf(run, selection);
}

Command ComposeRemoveCommand() {
  return {"rm",
          {},
          "[service...]",
          "Remove stopped services",
          {{"force", 'f', FlagKind::kBool, "", "Do not ask for confirmation"},
           {"stop", 's', FlagKind::kBool, "", "Also stop and remove running services"},
           {"volumes", 'v', FlagKind::kBool, "", "Also delete their anonymous volumes"}},
          {},
          ComposeRemove,
          Completes::kProjectServices};
}

Command ComposeDownCommand() {
  return {"down",
          {},
          "[service...]",
          "Stop and remove services and networks",
          {{"remove-orphans", 0, FlagKind::kBool, "",
            "Also remove services that the files do not define"},
           {"rmi", 0, FlagKind::kString, "",
            "Also remove images: all, or local for those built without a name"},
           StopTimeoutFlag("timeout"),
           {.name = "volumes",
            .shorthand = 'v',
            .kind = FlagKind::kBool,
            .default_text = "",
            .help = "Also delete the volumes and their data, except external volumes",
            .aliases = {"volume"}}},
          {},
          ComposeDown,
          Completes::kProjectServices};
}

const RegisteredCommand kComposeRemove(ComposeRemoveCommand, kComposePlace);
const RegisteredCommand kComposeDown(ComposeDownCommand, kComposePlace);

}  // namespace
}  // namespace swarm::ctl
