// Logs of tasks, as they come.
#pragma once

#include <string>
#include <vector>

#include "cli/command.h"
#include "cli/times.h"
#include "swarm/status.h"
#include "swarmkit/v1/logbroker.pb.h"
#include "task_output/query.h"

namespace swarm::ctl {

std::vector<FlagSpec> LogFlags();
inline constexpr const char* kLogsAbout =
    "Shows each line as `service.slot@node> text`, oldest first. A pipe or a file also gets the\n"
    "tasks' standard error. Lines of replaced tasks show the beginning of the task's ID. Without\n"
    "--follow, the command exits when it has shown everything written so far.\n"
    "Nodes keep the logs of a service's removed tasks for a week. Times are in this machine's "
    "zone.";

// What `selector` names, as the command's flags ask, which are LogFlags().
Status ShowLogs(Invocation& run, const pb::LogSelector& selector, task_output::LogQuery query = {});

// What --tail says, as the protocol counts.
Result<std::int64_t> ParseTail(const std::string& text);

}  // namespace swarm::ctl
