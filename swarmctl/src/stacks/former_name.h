// Keeps a project with its data although its name is read otherwise than by swarmctl 0.5.0. That
// release took `name` as written, preferred it to COMPOSE_PROJECT_NAME, and did not overwrite that
// variable with the stack's name.
#pragma once

#include "cli/command.h"
#include "compose/naming.h"
#include "convert/stack.h"

namespace swarm::ctl {

// Fails if the deployment would start the project a second time, or on other volumes. Labels a
// stack that the command keeps under its former name, so that this check still knows it later.
Status CheckFormerName(Invocation& run, const compose::Naming& naming, convert::Stack* stack);

}  // namespace swarm::ctl
