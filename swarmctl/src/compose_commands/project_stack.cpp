#include "compose_commands/project_stack.h"

#include <csignal>
#include <utility>

#include "stacks/deploy.h"
#include "stacks/former_name.h"
#include "stacks/scope.h"
#include "stacks/stack_commands.h"
#include "stacks/stored_variables.h"

namespace swarm::ctl {

Result<ProjectStack> ReadProjectStack(Invocation& run, const std::vector<std::string>& keys,
                                      EnvFiles env_files) {
  if (run.flags.Bool("all-resources")) {
    return Status(Code::kInvalidArgument,
                  "--all-resources cannot be used here, because a stack has only the networks and "
                  "volumes that its services use");
  }
  compose::Sources sources = SourcesOf(run);
  sources.named_services = keys;
  sources.keeps_env_files = env_files == EnvFiles::kSkipped;
  auto project = ReadProjectOf(sources);
  if (project.status().code() == Code::kNotFound) {
    return Status(Code::kNotFound,
                  "no configuration file provided: not found\n"
                  "hint: go to the project's folder, or name its file with -f");
  }
  SWARM_RETURN_IF_ERROR(project.status());
  SWARM_RETURN_IF_ERROR(CheckNoVariableIsWithheld(*project));
  SWARM_ASSIGN_OR_RETURN(convert::Stack stack, ConvertProject(run, *project));
  SWARM_RETURN_IF_ERROR(CheckServiceKeys(stack, keys));
  SWARM_RETURN_IF_ERROR(CheckFormerName(run, project->naming, &stack));
  return ProjectStack{*std::move(project), std::move(stack)};
}

Result<Flags> WithDeployFlags(const Invocation& run, std::vector<std::string> words) {
  Flags flags = run.flags;
  flags.Shadow(DeployFlags());
  SWARM_RETURN_IF_ERROR(flags.Parse(words));
  return flags;
}

Status WithInterruptCode(Invocation& run, const Status& status) {
  if (status.code() != Code::kCancelled) return status;
  run.err += "Interrupted: " + status.message() + "\n";
  run.exit_code = 128 + SIGINT;
  return Status::Ok();
}

}  // namespace swarm::ctl
