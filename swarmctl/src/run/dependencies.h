// Starts what the service of `swarmctl run` depends on.
#pragma once

#include <string>

#include "cli/command.h"
#include "convert/stack.h"

namespace swarm::ctl {

// Brings the dependencies up, and waits for the conditions of `depends_on`. It obeys the flags
// no-deps and remove-orphans.
Status StartDependencies(Invocation& run, const convert::Stack& stack, const std::string& key,
                         convert::Recreation recreation);

}  // namespace swarm::ctl
