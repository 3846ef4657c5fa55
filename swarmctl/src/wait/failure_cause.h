// What a user needs after a service has failed: the program's own words, and the next command.
#pragma once

#include "cli/command.h"
#include "wait/convergence.h"

namespace swarm::ctl {

// Adds the last lines of the failed task to `failure`, if its node sends them soon.
Status WithFailureCause(const Status& failure, Invocation& run, const Observation& seen);

}  // namespace swarm::ctl
