// swarmctl stack: config, deploy, logs, ls, ps, remove, services.
#include "stacks/stack_commands.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>
#include <utility>

#include "base/json.h"
#include "cli/command.h"
#include "cli/errors.h"
#include "cli/registration.h"
#include "compose/project.h"
#include "convert/stack.h"
#include "model/service.h"
#include "output/listing.h"
#include "output/table.h"
#include "output/words.h"
#include "services/service_table.h"
#include "stacks/cluster_state.h"
#include "stacks/deploy.h"
#include "stacks/former_name.h"
#include "stacks/remove.h"
#include "stacks/stack_table.h"
#include "stacks/stored_variables.h"
#include "storage/volume_notices.h"
#include "tasks/logs.h"
#include "tasks/task_table.h"
#include "wait/failure_cause.h"

namespace swarm::ctl {

std::vector<FlagSpec> ComposeFileFlags() {
  return {{"compose-file",
           'c',
           FlagKind::kStrings,
           "compose.yaml",
           "Compose files; later files override earlier ones (- for standard input)",
           "",
           {},
           Completes::kFiles},
          {"env-file",
           0,
           FlagKind::kStrings,
           ".env",
           "Files with variables for the Compose files",
           "",
           {},
           Completes::kFiles},
          {"profile", 0, FlagKind::kStrings, "", "Also include the services of this profile"}};
}

compose::Sources SourcesOf(Invocation& run) {
  compose::Sources out;
  out.files = run.flags.Strings("compose-file");
  out.variable_files = run.flags.Strings("env-file");
  out.profiles = run.flags.Strings("profile");
  out.name = run.flags.String("project-name");
  out.project_folder = run.flags.String("project-directory");
  out.read = [&run](const std::string& path) { return run.environment.read(path); };
  out.environment = [](const std::string& name) -> std::optional<std::string> {
    const char* value = std::getenv(name.c_str());
    return value ? std::optional<std::string>(value) : std::nullopt;
  };
  out.stored_variables = [&run](const std::string& stack) {
    return FetchStoredVariables(run, stack);
  };
  for (std::string& file : out.files) {
    if (file == "-") file.clear();
  }
  return out;
}

compose::Sources OfflineSourcesOf(Invocation& run) {
  compose::Sources out = SourcesOf(run);
  out.stored_variables = [&run](const std::string& stack) -> Result<variables::Stored> {
    return TryStoredVariables(run, stack);
  };
  return out;
}

namespace {

std::vector<FlagSpec> FileAndDeployFlags() {
  std::vector<FlagSpec> out = ComposeFileFlags();
  for (FlagSpec& flag : DeployFlags()) out.push_back(std::move(flag));
  return out;
}

// The readers' errors are single lines, so any line break in them comes from a file. Escape it.
Status InOneLine(const Status& error) { return error.WithMessage(Escaped(error.message())); }

// `fallback` is the stack's name if neither the files nor the folder provide a name.
Result<convert::Stack> ReadStack(Invocation& run, compose::Sources sources, const char* fallback,
                                 compose::Project* project) {
  if (!run.arguments.empty()) sources.name = run.arguments[0];
  sources.named_services = run.flags.Strings("service");
  auto read = ReadProjectOf(sources);
  if (read.status().code() == Code::kNotFound) {
    return run.Misused("there is no compose.yaml here; name a file with -c");
  }
  if (!read.ok()) return read.status();
  *project = std::move(*read);
  if (project->name.empty()) project->name = fallback;
  return ConvertProject(run, *project);
}

Status Config(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("config"));
  compose::Project project;
  // Any name will do for checking that the project can be deployed.
  SWARM_RETURN_IF_ERROR(ReadStack(run, OfflineSourcesOf(run), "stack", &project).status());
  run.out += compose::ToYaml(project.root);
  return Status::Ok();
}

Status Deploy(Invocation& run) {
  if (run.arguments.size() > 1) return run.Misused("deploy takes one stack");
  compose::Project project;
  SWARM_ASSIGN_OR_RETURN(convert::Stack stack, ReadStack(run, SourcesOf(run), "", &project));
  SWARM_RETURN_IF_ERROR(CheckFormerName(run, project.naming, &stack));
  if (run.arguments.empty() && project.naming.is_from_folder()) {
    run.err += Escaped("The stack is named " + stack.name + ", after its folder") + "\n";
  }
  return DeployStack(run, std::move(stack));
}

Result<pb::ListServicesResponse> ServicesOfStack(Invocation& run, const std::string& command) {
  SWARM_ASSIGN_OR_RETURN(const std::string name, StackArgument(run, command));
  SWARM_ASSIGN_OR_RETURN(auto found, ServicesOf(run.client, name));
  if (!found.services().empty()) return found;
  return Status(Code::kNotFound, "no service belongs to a stack named " + Escaped(name));
}

Status ListServicesOfStack(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(const Form form, WantedForm(run));
  SWARM_ASSIGN_OR_RETURN(const auto found, ServicesOfStack(run, "services"));
  return ShowServices(run, form, found);
}

Status ListTasksOfStack(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(const auto found, ServicesOfStack(run, "ps"));
  pb::ListTasksRequest request;
  for (const pb::Service& service : found.services()) {
    request.mutable_filters()->add_service_ids(service.id());
  }
  SWARM_RETURN_IF_ERROR(ShowTasks(run, std::move(request)));
  SWARM_ASSIGN_OR_RETURN(const Form form, WantedForm(run));
  if (form == Form::kText)
    PrintVolumeFaults(run, {found.services().begin(), found.services().end()});
  return Status::Ok();
}

Status ShowLogsOfStack(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(const auto found, ServicesOfStack(run, "logs"));
  pb::LogSelector selector;
  for (const pb::Service& service : found.services()) {
    // The jobs of `swarmctl run` keep no logs.
    if (!model::Of(service).IsOneOff()) selector.add_service_ids(service.id());
  }
  return ShowLogs(run, selector);
}

// Returns why the stack named after the folder may not be the stack that the user means, or "".
// Compose's `down` removes only the services that the files define.
Result<std::string> DoubtAboutStack(Invocation& run, const std::string& name,
                                    const Result<compose::Project>& project) {
  SWARM_ASSIGN_OR_RETURN(const auto found, ServicesOf(run.client, name));
  if (!project.ok()) return "the files cannot be read: " + project.status().message();
  const std::set<std::string> defined = convert::ServiceNames(*project);
  std::vector<std::string> others;
  for (const pb::Service& service : found.services()) {
    if (IsServiceOf(name, service) && !defined.contains(NameOf(service)))
      others.push_back(NameOf(service));
  }
  if (others.empty()) return std::string();
  return "it has services that the files here do not define: " + Shortened(Join(others, ", "), 200);
}

Status RemoveStackOfFolder(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(const std::string name, StackOfFolder(run));
  compose::Sources sources = SourcesOf(run);
  sources.profiles = {"*"};
  sources.keeps_env_files = true;
  const auto project = compose::ReadProject(sources);
  SWARM_ASSIGN_OR_RETURN(const std::string doubt, DoubtAboutStack(run, name, project));
  if (doubt.empty()) return RemoveStack(run, name, convert::ExternalVolumeNames(*project));
  return {Code::kFailedPrecondition,
          Escaped("stack " + name + " was not removed, because " + doubt) +
              "\nhint: if you mean this stack, run `swarmctl stack rm " + Escaped(name) +
              (run.flags.Bool("volumes") ? " --volumes" : "") + ConnectionFlags(run.flags) + "`"};
}

Status RemoveStacks(Invocation& run) {
  if (run.arguments.empty()) return RemoveStackOfFolder(run);
  return run.ForEach("stack name missing",
                     [&run](const std::string& name) { return RemoveStack(run, name); });
}

constexpr const char* kDeployAbout =
    "The whole stack is checked before anything is written. Services that have not changed keep\n"
    "running. If the content of a secret or config has changed, it gets a new name, and the\n"
    "services that use it are updated. Docker's own client can work with the stack as well.";

constexpr const char* kRemoveAbout =
    "Without a name, it removes the stack of the Compose files in the current folder, unless that\n"
    "stack also has other services. A service stops before its dependencies. Volumes are kept,\n"
    "unless you add --volumes.";

}  // namespace

Result<compose::Project> ReadProjectOf(compose::Sources sources) {
  Status of_cluster;
  if (sources.stored_variables) {
    sources.stored_variables = [&of_cluster,
                                ask = sources.stored_variables](const std::string& stack) {
      auto stored = ask(stack);
      of_cluster = stored.status();
      return stored;
    };
  }
  auto project = compose::ReadProject(sources);
  if (of_cluster.code() == Code::kNotFound) return Bad(of_cluster.message());
  SWARM_RETURN_IF_ERROR(of_cluster);
  if (!project.ok()) return InOneLine(project.status());
  return project;
}

Result<convert::Stack> ConvertProject(Invocation& run, const compose::Project& project) {
  auto stack = convert::ToStack(project, SourcesOf(run));
  if (!stack.ok()) return InOneLine(stack.status());
  for (const std::string& warning : stack->warnings) run.Warn(warning);
  return stack;
}

Result<std::string> StackOfFolder(Invocation& run) {
  auto name = compose::ReadProjectName(SourcesOf(run));
  if (name.status().code() == Code::kNotFound || (name.ok() && name->empty()))
    return run.Misused("stack name missing; give one, or go to the folder of its Compose file");
  if (!name.ok()) return InOneLine(name.status().WithContext("the stack's name is unknown"));
  return name;
}

Result<std::string> StackArgument(Invocation& run, const std::string& command) {
  if (run.arguments.size() > 1) return run.Misused(command + " takes one stack");
  if (run.arguments.empty()) return StackOfFolder(run);
  return run.arguments[0];
}

namespace {

Command StackCommands() {
  return {
      "stack",
      {},
      "",
      "Deploy services from Compose files",
      {},
      {{"config",
        {},
        "",
        "Show the merged and resolved Compose files",
        ComposeFileFlags(),
        {},
        Config},
       {"deploy",
        {},
        "[stack]",
        "Create or update a stack",
        FileAndDeployFlags(),
        {},
        Deploy,
        Completes::kNothing,
        kDeployAbout},
       {"logs",
        {"log"},
        "[stack]",
        "Show the logs of all services of a stack",
        LogFlags(),
        {},
        ShowLogsOfStack,
        Completes::kNothing,
        kLogsAbout},
       {"ls", {"list"}, "", "List stacks", ListFlags(""), {}, ListStacks},
       {"ps", {}, "[stack]", "List the tasks of a stack", TaskListFlags(), {}, ListTasksOfStack},
       {"remove",
        {"rm"},
        "[stack...]",
        "Remove stacks",
        {{"volumes", 0, FlagKind::kBool, "",
          "Also delete the stack's local volumes and their data, except external volumes"}},
        {},
        RemoveStacks,
        Completes::kNothing,
        kRemoveAbout},
       {"services",
        {},
        "[stack]",
        "List the services of a stack",
        ListFlags(""),
        {},
        ListServicesOfStack}},
      nullptr};
}

const RegisteredCommand kStackCommands(StackCommands);

}  // namespace
}  // namespace swarm::ctl
