// What a user needs after a service has failed: the program's own words, and the next command.
#pragma once

#include <string>

#include "cli/command.h"
#include "wait/convergence.h"

namespace swarm::ctl {

// Adds the last lines of the failed task to `failure`, if its node sends them soon.
Status WithFailureCause(const Status& failure, Invocation& run, const Observation& seen);

// The flags for a hint that changes something, which must not lead to another cluster.
std::string ConnectionFlags(const Flags& flags);

}  // namespace swarm::ctl
