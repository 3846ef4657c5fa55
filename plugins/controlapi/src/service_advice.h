// Works out since when a service has been failing, how badly, and which command to run next.
// Threading: [any]; pure functions.
#pragma once

#include <string>

#include "swarm/problems.h"
#include "task_counts/verdict.h"

namespace swarm::controlapi {

// `task` is the task that the problem is about.
void AddAdvice(const task_counts::Verdict& verdict, const Task& task, const View& view,
               WallTime now, Problem* problem);
std::string RollbackCommand(const Problem& of_service);
// Returns a task that has been blocked for some time, by an error before its start or by a closed
// port. Returns null if there is none.
TaskPtr StuckTaskOf(const pb::Service& service, const View& view, WallTime now);

}  // namespace swarm::controlapi
