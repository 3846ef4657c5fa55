// swarmctl stack env: get, import, ls, set, unset.
#include <fmt/core.h>

#include <string>
#include <utility>
#include <vector>

#include "cli/command.h"
#include "cli/errors.h"
#include "cli/registration.h"
#include "compose/paths.h"
#include "gotext/runes.h"
#include "output/listing.h"
#include "output/words.h"
#include "stacks/stack_commands.h"
#include "swarmd/v1/variables.calls.h"
#include "variables/stored.h"

namespace swarm::ctl {
namespace {

using swarmd::v1::ChangeVariablesRequest;
using swarmd::v1::StackVariable;

Result<std::string> StackOfVariables(Invocation& run) {
  if (run.flags.Given("stack")) return run.flags.String("stack");
  auto name = StackOfFolder(run);
  if (name.ok() || !run.show_usage) return name;
  return run.Misused("stack name missing; add --stack, or go to the folder of its Compose file");
}

Result<std::string> FileOfVariables(Invocation& run) {
  if (!run.flags.Given("for")) return std::string(variables::kDotEnv);
  const std::string path = compose::CleanPath(run.flags.String("for"));
  if (!path.starts_with('/')) return path;
  return run.Misused("--for takes a path from the project's folder, as `env_file` does");
}

Result<ChangeVariablesRequest> NewChange(Invocation& run) {
  ChangeVariablesRequest request;
  SWARM_ASSIGN_OR_RETURN(*request.mutable_stack(), StackOfVariables(run));
  SWARM_ASSIGN_OR_RETURN(*request.mutable_file(), FileOfVariables(run));
  return request;
}

Status Submit(Invocation& run, const ChangeVariablesRequest& request) {
  // The leader has the exact limits. This one keeps the request within what a call can carry.
  constexpr std::size_t kMostRequestBytes = std::size_t{1} << 20;
  if (request.ByteSizeLong() > kMostRequestBytes) {
    return Bad("these variables have " + IecBytes(request.ByteSizeLong()) +
               ", and a stack can store 256 KiB; put large values into secrets or configs");
  }
  SWARM_ASSIGN_OR_RETURN(const auto done,
                         run.client.Call(swarmd::v1::Variables::kChangeVariables, request));
  for (const auto& [names, verb] : {std::pair(&done.added(), "added"),
                                    {&done.changed(), "changed"},
                                    {&done.removed(), "removed"}}) {
    for (const std::string& name : *names) run.out += Escaped(name) + " " + verb + "\n";
  }
  const std::string subject =
      Escaped(fmt::format("The variables of stack {} for {}", request.stack(), request.file()));
  run.err += subject + (done.ByteSizeLong() == 0 ? " are unchanged.\n"
                                                 : " take effect with the next deployment.\n");
  return Status::Ok();
}

void Assign(const std::string& name, const std::string& value, ChangeVariablesRequest* request) {
  ChangeVariablesRequest::Assignment& added = *request->add_set();
  added.set_name(name);
  added.set_value(value);
}

Result<std::string> ValueOfInput(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(std::string value, run.environment.read(""));
  for (const char end : {'\n', '\r'}) {
    if (value.ends_with(end)) value.pop_back();
  }
  if (value.empty()) return Bad("standard input is empty; for an empty value, write NAME=");
  if (!gotext::IsUtf8(value)) return Bad("the value is not UTF-8; store it as a secret");
  return value;
}

Status SetVariables(Invocation& run) {
  if (run.arguments.empty()) return run.Misused("variable missing, such as NAME=value");
  SWARM_ASSIGN_OR_RETURN(ChangeVariablesRequest request, NewChange(run));
  for (const std::string& text : run.arguments) {
    const std::size_t equal = text.find('=');
    const std::string name = text.substr(0, equal);
    if (variables::ChoosesProject(name))
      return Bad(name + " cannot be stored, because it is needed to find the stack");
    if (equal != std::string::npos) {
      Assign(name, text.substr(equal + 1), &request);
    } else if (run.arguments.size() == 1) {
      SWARM_ASSIGN_OR_RETURN(const std::string value, ValueOfInput(run));
      Assign(name, value, &request);
    } else {
      return run.Misused("write each variable as NAME=value, and name a stack with --stack");
    }
  }
  return Submit(run, request);
}

Status UnsetVariables(Invocation& run) {
  if (run.arguments.empty()) return run.Misused("variable missing");
  SWARM_ASSIGN_OR_RETURN(ChangeVariablesRequest request, NewChange(run));
  for (const std::string& name : run.arguments) {
    // The audit log shows the names, so a value must not pass for one.
    if (name.contains('=')) return run.Misused("unset takes names without values");
    request.add_unset(name);
  }
  return Submit(run, request);
}

// Returns the path from the project's folder if a service has the file as `env_file`, or else .env.
std::string FileThatImportStandsFor(Invocation& run, const std::string& path,
                                    const std::string& stack) {
  if (path.empty() || path == variables::kDotEnv) return variables::kDotEnv;
  compose::Sources sources = SourcesOf(run);
  sources.name = stack;
  sources.profiles = {"*"};
  auto project = compose::ReadProject(sources);
  if (!project.ok()) {
    sources.variable_files = {path};
    project = compose::ReadProject(sources);
  }
  if (!project.ok()) return variables::kDotEnv;
  const std::string relative = compose::PathFrom(project->folder, path);
  const std::string source = std::string(compose::kEnvFileMark) + relative;
  for (const auto& [key, use] : project->variable_use.services) {
    if (use.sources.contains(source)) return relative;
  }
  return variables::kDotEnv;
}

Result<variables::Variables> ReadImportedFile(Invocation& run, const std::string& path) {
  SWARM_ASSIGN_OR_RETURN(const std::string bytes, run.environment.read(path));
  const std::string shown = path.empty() ? "standard input" : path;
  variables::Expansion expansion;
  variables::Variables values;
  const Status read = variables::ReadEnvFile(bytes, shown, variables::EnvFormat::kCompose,
                                             SourcesOf(run).environment, &expansion, &values);
  if (!read.ok()) return read.WithMessage(Escaped(read.message()));
  if (!expansion.unset.empty()) {
    return Bad(
        Escaped(fmt::format("{} uses the variable {}, which is not set; set it, or put the "
                            "value in single quotes if its $ is text",
                            shown, *expansion.unset.begin())));
  }
  if (values.empty()) return Bad(Escaped(shown) + " has no variables");
  for (const std::string& name : expansion.recent.given)
    run.Warn("values that use " + name + " are stored as they are now, and will not follow it");
  return values;
}

Status ImportVariables(Invocation& run) {
  if (run.arguments.size() > 1) return run.Misused("import takes one file");
  SWARM_ASSIGN_OR_RETURN(ChangeVariablesRequest request, NewChange(run));
  std::string path = run.arguments.empty() ? request.file() : run.arguments[0];
  if (path == "-") path.clear();
  SWARM_ASSIGN_OR_RETURN(const variables::Variables values, ReadImportedFile(run, path));
  if (!run.flags.Given("for"))
    request.set_file(FileThatImportStandsFor(run, path, request.stack()));
  for (const auto& [name, value] : values) {
    if (variables::ChoosesProject(name)) {
      run.Warn(name +
               " is not stored, because it is needed to find the stack; set it on each machine");
    } else {
      Assign(name, value, &request);
    }
  }
  return Submit(run, request);
}

Result<swarmd::v1::StackVariables> AskForVariables(Invocation& run, bool needs_values) {
  swarmd::v1::ListVariablesRequest request;
  SWARM_ASSIGN_OR_RETURN(*request.mutable_stack(), StackOfVariables(run));
  SWARM_ASSIGN_OR_RETURN(auto listed,
                         run.client.Call(swarmd::v1::Variables::kListVariables, request));
  if (listed.stack().empty())
    return Status(Code::kPermissionDenied,
                  "your grant does not cover the stack " + Escaped(request.stack()));
  if (needs_values && listed.values_hidden())
    return Status(Code::kPermissionDenied, "a viewer cannot read the values of variables");
  return listed;
}

Status ListStoredVariables(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("ls"));
  SWARM_ASSIGN_OR_RETURN(const Form form, WantedForm(run));
  SWARM_ASSIGN_OR_RETURN(auto listed, AskForVariables(run, /*needs_values=*/false));
  for (StackVariable& one : *listed.mutable_variables()) one.set_value("<hidden>");
  if (form == Form::kJson) {
    ShowJson(run, listed.variables());
  } else if (form == Form::kIds) {
    for (const StackVariable& one : listed.variables()) run.out += Escaped(one.name()) + "\n";
  } else {
    ShowRows(run, form, listed.variables(), ListTable(), {"Name", "File", "Changed", "By"},
             [&run](const StackVariable& one) {
               return std::vector<std::string>{one.name(), one.file(),
                                               RelativeTime(one.changed_at(), run.now),
                                               one.changed_by()};
             });
  }
  return Status::Ok();
}

Status GetVariable(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(const std::string name,
                         run.OneArgument("variable missing", "get takes one variable"));
  SWARM_ASSIGN_OR_RETURN(const std::string file, FileOfVariables(run));
  SWARM_ASSIGN_OR_RETURN(const auto listed, AskForVariables(run, /*needs_values=*/true));
  for (const StackVariable& one : listed.variables()) {
    if (one.name() != name || one.file() != file) continue;
    PrintRendered(run, one.value());
    return Status::Ok();
  }
  return {Code::kNotFound, Escaped(fmt::format("stack {} has no stored variable {} for {}",
                                               listed.stack(), name, file))};
}

constexpr const char* kEnvAbout =
    "Every command that reads the stack's Compose files gets these variables, as if they were in\n"
    ".env. They win over .env and --env-file, and the shell's variables win over them. They are\n"
    "protected like secrets, and stay when the stack is removed.";

Command StackEnvCommand() {
  const FlagSpec stack{"stack", 0, FlagKind::kString, "",
                       "The stack, if it is not that of the current folder"};
  const std::vector<FlagSpec> flags = {
      stack,
      {"for", 0, FlagKind::kString, variables::kDotEnv,
       "The env file that the variables stand for, as `env_file` names it"}};
  std::vector<FlagSpec> list_flags = ListFlags("");
  list_flags.push_back(stack);
  Command group{"env", {}, "", "Store a stack's variables in the cluster", {}, {}, nullptr};
  group.about = kEnvAbout;
  group.children = {
      {"get", {}, "<name>", "Print the value of a stored variable", flags, {}, GetVariable},
      {"import",
       {},
       "[file|-]",
       "Store the variables of .env or of another env file",
       flags,
       {},
       ImportVariables,
       Completes::kFiles,
       "Stored variables that the file lacks stay. If a service has the file as its `env_file`,\n"
       "the variables stand for that file, and otherwise for .env."},
      {"ls",
       {"list"},
       "",
       "List the stored variables, without their values",
       list_flags,
       {},
       ListStoredVariables},
      {"set",
       {},
       "<name>=<value>...",
       "Store variables",
       flags,
       {},
       SetVariables,
       Completes::kNothing,
       "With only a name, the value is read from standard input, which keeps it out of the "
       "shell's\n"
       "history."},
      {"unset", {"rm"}, "<name...>", "Remove stored variables", flags, {}, UnsetVariables}};
  return group;
}

const RegisteredCommand kStackEnvCommand(StackEnvCommand, {.group = "stack"});

}  // namespace
}  // namespace swarm::ctl
