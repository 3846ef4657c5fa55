// What a user needs after a service has failed: the program's own words, and the next command.
#pragma once

#include "manager/client.h"
#include "wait/convergence.h"

namespace swarm::ctl {

// Adds the last lines of the task that ended last to `failure`, if its node sends them soon.
Status WithFailureCause(const Status& failure, Client& client, const Observation& seen);

}  // namespace swarm::ctl
