// Extends the error of a failed service with its task's last logs, and with hints.
#pragma once

#include <map>
#include <string>

#include "cli/command.h"
#include "wait/convergence.h"

namespace swarm::ctl {

// Adds hints to `failure`, and the failed task's last log lines if its node sends them soon.
Status WithFailureCause(const Status& failure, Invocation& run, const Observation& seen);

// Returns an error with the last log lines for each service of the stack whose tasks fail, by
// service ID. Skips the service with the ID `except`.
std::map<std::string, Status> FailuresOfStack(Invocation& run, const std::string& stack,
                                              const std::string& except);

// Returns the flags that select the cluster, so that a command in a hint cannot change another
// cluster.
std::string ConnectionFlags(const Flags& flags);

}  // namespace swarm::ctl
