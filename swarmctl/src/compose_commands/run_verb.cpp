// swarmctl compose run.
#include "compose_commands/group.h"
#include "run/run_command.h"
#include "run/run_options.h"

namespace swarm::ctl {
namespace {

Status RunComposeRun(Invocation& run) {
  if (run.arguments.empty()) return run.Misused("name a service");
  SWARM_ASSIGN_OR_RETURN(RunSource source, FindRunSourceByKey(run, run.arguments[0]));
  source.of_dependencies = convert::Recreation::kIfChanged;
  return RunOneOff(run, source, RunHandle::kContainerId);
}

Command ComposeRunCommand() {
  Command command{"run",
                  {},
                  "<service> [command [argument...]]",
                  "Run a one-off command in a new container of a service",
                  RunFlags(),
                  {},
                  RunComposeRun,
                  Completes::kProjectServices};
  command.about =
      "The container follows the Compose files as they are now, and the service's dependencies "
      "are\n"
      "started or updated. The service itself does not change. The container is removed at the "
      "end.";
  command.words_before_command = 0;
  return command;
}

const RegisteredCommand kComposeRun(ComposeRunCommand, kComposePlace);

}  // namespace
}  // namespace swarm::ctl
