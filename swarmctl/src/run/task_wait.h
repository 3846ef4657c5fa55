// Waits for the tasks of one service.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "cli/command.h"

namespace swarm::ctl {

// Returns whether the wait is over. An error ends it too.
using TaskJudge = std::function<Result<bool>(const std::vector<pb::Task>& tasks)>;

// Shows the tasks to `judge` whenever they change, and at least once a second. It outlasts a change
// of leader. Ctrl-C ends it with the code kCancelled.
Status AwaitTasks(Invocation& run, const std::string& service_id, const TaskJudge& judge);

}  // namespace swarm::ctl
