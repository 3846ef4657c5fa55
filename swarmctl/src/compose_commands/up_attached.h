// `compose up` without -d: shows the containers' output until they have exited or are stopped.
#pragma once

#include "compose_commands/project_stack.h"
#include "stacks/deploy.h"

namespace swarm::ctl {

// Reads the flags of `up` that are about attaching, and sets the exit code.
Status BringUpAndAttach(Invocation& run, const ProjectStack& files, const UpOptions& options);

}  // namespace swarm::ctl
