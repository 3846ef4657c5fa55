// Tasks in tables.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "cli/command.h"
#include "manager/client.h"
#include "swarm/runtime.h"

namespace swarm::ctl {

// In the order of their services' names, then of their slots or nodes; the newest of a place first.
void SortTasks(std::vector<pb::Task*>& tasks);
// Why tasks do not run, by their IDs. Of one that is still to start that is why the one before it
// has failed. `tasks`: sorted.
std::map<std::string, std::string> ReasonsOf(const std::vector<pb::Task*>& tasks);

// The table inside summaries. Without `all`, only tasks that are meant to run.
std::string TaskTable(Invocation& run, std::vector<pb::Task> tasks, bool all);
// The table of `task ls` and `ps`: the tasks of `request` that the command's flags leave, which are
// TaskListFlags().
Status ShowTasks(Invocation& run, pb::ListTasksRequest request);
std::vector<FlagSpec> TaskListFlags();
// When a task got where it is, by the manager's clock where that of its node is wrong.
WallTime ReportedAt(const pb::Task& task);
// "RUNNING 5 minutes ago".
std::string LastState(const pb::Task& task, WallTime now);

}  // namespace swarm::ctl
