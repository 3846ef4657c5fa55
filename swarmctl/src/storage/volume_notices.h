// What the leader has to say about the local volumes of services, on standard error. These
// functions never fail a command, and they take a few seconds at most.
#pragma once

#include <vector>

#include "cli/command.h"

namespace swarm::ctl {

// For services that were just written. It also warns if the leader does not keep tasks with their
// data. `refresh`: the command has waited for the tasks, so their nodes may have new volumes.
void PrintVolumeNotices(Invocation& run, const std::vector<pb::Service>& services, bool refresh);

// For a table of tasks: only the faults that the tasks' states do not show. A table of services
// has no such states, and needs `with_waiting`.
void PrintVolumeFaults(Invocation& run, const std::vector<pb::Service>& services,
                       bool with_waiting = false);

}  // namespace swarm::ctl
