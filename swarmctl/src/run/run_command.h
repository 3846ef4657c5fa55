// What `swarmctl run` and `swarmctl compose run` share.
#pragma once

#include "cli/command.h"
#include "run/service_to_run.h"

namespace swarm::ctl {

// What --detach prints.
enum class RunHandle : unsigned char { kName, kContainerId };

// Runs the command that the flags of RunFlags and the arguments after the first describe.
Status RunOneOff(Invocation& run, const RunSource& source, RunHandle handle);

}  // namespace swarm::ctl
