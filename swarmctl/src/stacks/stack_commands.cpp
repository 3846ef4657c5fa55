// swarmctl stack: config, deploy, ls, ps, remove, services.
#include <cstdlib>
#include <filesystem>
#include <map>

#include "cli/command.h"
#include "compose/stack.h"
#include "output/listing.h"
#include "output/table.h"
#include "services/registry_login.h"
#include "services/service_table.h"
#include "stacks/stack_deploy.h"
#include "tasks/task_table.h"
#include "wait/wait.h"

namespace swarm::ctl {
namespace {

// Where no file is named, the first of these that is there.
constexpr const char* kUsualFiles[] = {"compose.yaml", "compose.yml", "docker-compose.yaml",
                                       "docker-compose.yml"};

std::vector<FlagSpec> FileFlags() {
  return {{"compose-file",
           'c',
           FlagKind::kStrings,
           "compose.yaml",
           "Compose files; what later ones say counts more (- for standard input)",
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
          {"profile", 0, FlagKind::kStrings, "", "Also services that have this profile"}};
}

std::vector<FlagSpec> DeployFlags() {
  std::vector<FlagSpec> out = FileFlags();
  out.push_back(
      {"prune", 0, FlagKind::kBool, "", "Remove services that are no longer in the files"});
  out.push_back(RegistryLoginFlag());
  for (FlagSpec& flag : WaitFlags()) out.push_back(std::move(flag));
  return out;
}

Result<compose::Sources> SourcesOf(Invocation& run) {
  compose::Sources out;
  out.files = run.flags.Strings("compose-file");
  out.variable_files = run.flags.Strings("env-file");
  out.profiles = run.flags.Strings("profile");
  out.read = [&run](const std::string& path) { return run.environment.read(path); };
  out.environment = [](const std::string& name) -> std::optional<std::string> {
    const char* value = std::getenv(name.c_str());
    return value ? std::optional<std::string>(value) : std::nullopt;
  };
  for (std::string& file : out.files) {
    if (file == "-") file.clear();
  }
  for (const char* file : kUsualFiles) {
    if (out.files.empty() && std::filesystem::exists(file)) out.files.emplace_back(file);
  }
  if (!out.files.empty()) return out;
  return run.Misused("there is no compose.yaml here; name a file with -c");
}

// Reads the files and prints their warnings. `name`: empty for that in the files.
Result<compose::Stack> ReadStack(Invocation& run, const std::string& name,
                                 compose::Project* project) {
  SWARM_ASSIGN_OR_RETURN(const compose::Sources sources, SourcesOf(run));
  auto stack = [&]() -> Result<compose::Stack> {
    SWARM_ASSIGN_OR_RETURN(*project, compose::ReadProject(sources));
    return compose::ToStack(*project, name, sources);
  }();
  // These errors have one line, so a line end in them is from the file.
  if (!stack.ok()) return Status(stack.status().code(), Escaped(stack.status().message()));
  for (const std::string& warning : stack->warnings) run.Warn(warning);
  return stack;
}

Status Config(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("config"));
  compose::Project project;
  // The name does not matter for whether it can be deployed.
  SWARM_RETURN_IF_ERROR(ReadStack(run, "stack", &project).status());
  run.out += compose::ToYaml(project.root);
  return Status::Ok();
}

Status Deploy(Invocation& run) {
  if (run.arguments.size() > 1) return run.Misused("deploy takes one stack");
  const std::string name = run.arguments.empty() ? "" : run.arguments[0];
  compose::Project project;
  SWARM_ASSIGN_OR_RETURN(const compose::Stack stack, ReadStack(run, name, &project));
  return DeployStack(run, stack, run.flags.Bool("prune"));
}

Status ListStacks(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("ls"));
  SWARM_ASSIGN_OR_RETURN(const auto found, AllServices(run.client));
  std::map<std::string, int> stacks;
  for (const pb::Service& service : found.services()) {
    const auto& labels = service.spec().annotations().labels();
    const auto stack = labels.find(compose::kNamespace);
    if (stack != labels.end()) ++stacks[stack->second];
  }
  Table table = ListTable();
  table.Header({"Name", "Services"});
  for (const auto& [name, services] : stacks) table.Row({name, std::to_string(services)});
  run.out += table.Text();
  return Status::Ok();
}

Result<pb::ListServicesResponse> ServicesOfStack(Invocation& run, const std::string& command) {
  SWARM_ASSIGN_OR_RETURN(
      const std::string name,
      run.OneArgument("stack name missing", command + " command takes exactly 1 argument"));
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
  return ShowTasks(run, std::move(request));
}

Status RemoveStacks(Invocation& run) {
  return run.ForEach("stack name missing",
                     [&run](const std::string& name) { return RemoveStack(run, name); });
}

constexpr const char* kDeployAbout =
    "For example:\n"
    "  swarmctl stack deploy -c compose.yaml shop --wait\n"
    "Services that have not changed go on as they are. If the content of a secret or config has\n"
    "changed, it gets a new name, and the services that use it are updated. Docker's own client\n"
    "can work with the stack as well.";

}  // namespace

Command StackCommands() {
  return {
      "stack",
      {},
      "",
      "Deploy services from Compose files",
      {},
      {{"config", {}, "", "Show the Compose files as they are understood", FileFlags(), {}, Config},
       {"deploy",
        {},
        "[stack]",
        "Create or update a stack",
        DeployFlags(),
        {},
        Deploy,
        Completes::kNothing,
        kDeployAbout},
       {"ls", {"list"}, "", "List stacks", {}, {}, ListStacks},
       {"ps", {}, "<stack>", "List the tasks of a stack", TaskListFlags(), {}, ListTasksOfStack},
       {"remove", {"rm"}, "<stack>...", "Remove stacks", {}, {}, RemoveStacks},
       {"services",
        {},
        "<stack>",
        "List the services of a stack",
        ListFlags(""),
        {},
        ListServicesOfStack}},
      nullptr};
}

}  // namespace swarm::ctl
