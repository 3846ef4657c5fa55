// swarmctl version.
#include "cli/command.h"
#include "cli/registration.h"

namespace swarm::ctl {
namespace {

Command VersionCommand() {
  return {"version", {}, "", "Print the version of swarmctl", {}, {}, [](Invocation& run) {
            SWARM_RETURN_IF_ERROR(run.NoArguments("version"));
            run.out += "swarmctl " SWARM_VERSION "\n";
            return Status::Ok();
          }};
}

const RegisteredCommand kVersionCommand(VersionCommand);

}  // namespace
}  // namespace swarm::ctl
