// What a user needs after a service has failed: the program's own words, and the next command.
#pragma once

#include <string>

#include "cli/command.h"
#include "wait/convergence.h"

namespace swarm::ctl {

// Adds the last lines of the failed task to `failure`, if its node sends them soon.
Status WithFailureCause(const Status& failure, Invocation& run, const Observation& seen);
// Asks for the verdict on a service whose present tasks have settled. Fails if a failed task is
// missing among them. Returns a note if the service fails in a loop, and else an empty text.
Result<std::string> ConfirmConverged(Invocation& run, const Observation& seen);
// Without an answer, the service counts as running.
task_counts::Verdict AskForVerdict(Invocation& run, const pb::Service& service);

// The flags for a hint that changes something, which must not lead to another cluster.
std::string ConnectionFlags(const Flags& flags);

}  // namespace swarm::ctl
