#include "run/service_to_run.h"

#include <algorithm>
#include <map>
#include <utility>

#include "builder/stack_images.h"
#include "cli/errors.h"
#include "convert/fields.h"
#include "manager/resolve.h"
#include "stacks/apply.h"
#include "stacks/copy_calls.h"
#include "stacks/mount_facts.h"
#include "stacks/plan.h"
#include "stacks/project_label.h"
#include "stacks/project_mounts.h"
#include "stacks/short_names.h"
#include "stacks/stack_commands.h"

namespace swarm::ctl {
namespace {

// Reduces the stack to one service and the objects that it uses, so that nothing else is written.
void KeepOnly(const std::string& key, convert::Stack* stack) {
  convert::StackService service = std::ranges::find_if(stack->services, [&key](const auto& one) {
                                    return one.first == key;
                                  })->second;
  const pb::TaskSpec& task = service.spec.task();
  for (const auto& [other_key, other] : stack->services) {
    if (!service.build && other.spec.task().container().image() == task.container().image())
      service.build = other.build;
  }
  std::erase_if(stack->networks, [&task](const auto& network) {
    return std::ranges::count(task.networks(), network.second.spec.annotations().name(),
                              &pb::NetworkAttachmentConfig::target) == 0;
  });
  for (auto& [name, file] : stack->secrets) {
    file.skipped = std::ranges::count(task.container().secrets(), name,
                                      &pb::SecretReference::secret_name) == 0;
  }
  for (auto& [name, file] : stack->configs) {
    file.skipped = std::ranges::count(task.container().configs(), name,
                                      &pb::ConfigReference::config_name) == 0;
  }
  service.needs.clear();
  service.spec.mutable_endpoint()->clear_ports();
  stack->services = {{key, std::move(service)}};
}

// Runs the steps of a deployment, but stops before the service is written.
Result<pb::Service> PrepareService(Invocation& run, const compose::Project& project,
                                   const pb::ListServicesResponse& stored) {
  SWARM_ASSIGN_OR_RETURN(convert::Stack stack, ConvertProject(run, project));
  KeepOnly(project.service, &stack);
  SWARM_ASSIGN_OR_RETURN(const MountFacts facts, ReadMountFacts(run, stack));
  MountReport mounts = PlaceMounts(facts, &stack);
  CheckDeliveries(run, facts, &mounts);
  for (const std::string& warning : mounts.warnings) run.Warn(warning);
  if (!mounts.errors.empty()) return Bad(Escaped(mounts.errors.front()));
  for (const std::string& choice : mounts.choices) run.out += Escaped(choice) + "\n";
  SWARM_RETURN_IF_ERROR(LabelProjectNode(run, facts, stored, &stack));
  SWARM_ASSIGN_OR_RETURN(auto images, StackImages::Plan(run, &stack, stored));
  SWARM_RETURN_IF_ERROR(images.Build());
  SWARM_ASSIGN_OR_RETURN(const auto state, ReadClusterState(run.client, stack));
  Plan plan = MakePlan(stack, state, false, run.now);
  for (const std::string& warning : plan.warnings) run.Warn(warning);
  if (plan.errors.empty()) plan.errors = plan.obstacles;
  if (!plan.errors.empty()) return Bad(Escaped(plan.errors.front()));
  SWARM_RETURN_IF_ERROR(LoadCopies(run, mounts));
  SWARM_RETURN_IF_ERROR(WriteObjects(run, &plan));
  pb::Service service;
  *service.mutable_spec() = plan.services.front().spec;
  return service;
}

Result<pb::Service> ServiceOfProject(Invocation& run, const compose::Project& project) {
  SWARM_ASSIGN_OR_RETURN(const auto stored, ServicesOf(run.client, project.name));
  // Refuse, because the stack may run under another name, and the command would find empty volumes.
  if (stored.services().empty()) {
    return Status(Code::kNotFound, "no stack is named " + Escaped(project.name) +
                                       "; deploy it first, or add --stack with its name");
  }
  std::map<std::string, const pb::Service*> deployed;
  for (const pb::Service& service : stored.services()) deployed[NameOf(service)] = &service;
  const std::string name = convert::ServiceName(project.name, project.service);
  if (deployed.contains(name)) return *deployed.at(name);
  for (const config::Entry& need :
       convert::Fields(project.root)["services"][project.service]["depends_on"].entries()) {
    if (!deployed.contains(convert::ServiceName(project.name, need.key)))
      run.Warn("service " + name + " depends on " + need.key +
               ", which is not deployed, and `run` does not start it");
  }
  // Send the deployment's output to standard error: standard output belongs to the user's command.
  Environment environment = run.environment;
  environment.show = [&run](std::string_view out, std::string_view err) {
    run.err.AppendRaw(err);
    run.err.AppendRaw(out);
    run.Flush();
  };
  Invocation preparation(run.client, environment, run.flags, {});
  auto service = PrepareService(preparation, project, stored);
  preparation.Flush();
  return service;
}

}  // namespace

std::vector<FlagSpec> ServiceToRunFlags() {
  std::vector<FlagSpec> out = ComposeFileFlags();
  out.push_back({"stack", 0, FlagKind::kString, "",
                 "The stack of the Compose files, if it was deployed under another name"});
  for (FlagSpec& flag : out) flag.group = "For a service that is not deployed";
  return out;
}

Result<pb::Service> FindServiceToRun(Invocation& run, const std::string& name) {
  const bool names_files = std::ranges::any_of(
      ServiceToRunFlags(), [&run](const FlagSpec& flag) { return run.flags.Given(flag.name); });
  auto found = FindService(run.client, name);
  if (!names_files && found.status().code() != Code::kNotFound) return found;
  compose::Sources sources = SourcesOf(run);
  sources.name = run.flags.String("stack");
  sources.service = name;
  const auto project = compose::ReadProject(sources);
  if (!project.ok() && (names_files || project.status().code() != Code::kNotFound))
    return Bad(Escaped("cannot look for service " + name +
                       " in the Compose files: " + project.status().message()));
  if (project.ok() && !project->service.empty()) return ServiceOfProject(run, *project);
  if (names_files)
    return Status(Code::kNotFound, "the Compose files have no service " + Escaped(name));
  SWARM_ASSIGN_OR_RETURN(const auto of_stack, FindServiceByShortName(run, name));
  if (of_stack) return *of_stack;
  return found;
}

}  // namespace swarm::ctl
