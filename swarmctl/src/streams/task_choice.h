// Chooses the tasks that exec, cp and port-forward enter.
#pragma once

#include <string>
#include <vector>

#include "cli/command.h"

namespace swarm::ctl {

// The flag that the functions below read.
FlagSpec IndexFlag();

// Returns the service's running tasks, healthy tasks and low slots first. With --index, returns
// only those of that replica.
Result<std::vector<pb::Task>> RunningTasksOf(Invocation& run, const pb::Service& service);

// Returns the task that `text` names, or the running tasks of the service that it names. It is an
// error if there is none.
Result<std::vector<pb::Task>> FindTasksToEnter(Invocation& run, const std::string& text);
// Returns the first of these.
Result<pb::Task> FindTaskToEnter(Invocation& run, const std::string& text);

}  // namespace swarm::ctl
