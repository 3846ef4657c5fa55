// --wait: stays until a service is as it was asked for.
#pragma once

#include <string>
#include <vector>

#include "cli/command.h"
#include "swarm/status.h"
#include "wait/convergence.h"

namespace swarm::ctl {

// `by_default` says that the command waits even without --wait.
std::vector<FlagSpec> WaitFlags(bool by_default = false);
// Whether --wait was given.
bool ShallWait(const Invocation& run);
// What --max-failures says.
std::uint64_t MostFailures(const Flags& flags);

// Shows the progress on standard error. An error when the service cannot get there, when the
// command's time is over, or when the user interrupts. `fresh`: it has just been created.
Status AwaitService(Invocation& run, const pb::Service& service, Aim aim, bool fresh);

// The same for several. The time for which each has to stay complete passes for all at once.
Status AwaitServices(Invocation& run, const std::vector<pb::Service>& services);

// Until no task of the removed service runs any more.
Status AwaitRemoval(Invocation& run, const pb::Service& service);

}  // namespace swarm::ctl
