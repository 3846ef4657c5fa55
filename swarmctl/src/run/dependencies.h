// Starts what the service of `swarmctl run` depends on.
#pragma once

#include <string>

#include "cli/command.h"
#include "convert/stack.h"

namespace swarm::ctl {

// Deploys the dependencies that do not run, and waits for the conditions of `depends_on`. It obeys
// the flags no-deps and remove-orphans.
Status StartDependencies(Invocation& run, const convert::Stack& stack, const std::string& key);

}  // namespace swarm::ctl
