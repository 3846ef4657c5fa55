// Works out since when a service has been failing, how badly, and which command to run next.
// Threading: [any]; pure functions.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "swarm/problems.h"
#include "task_counts/verdict.h"

namespace swarm::controlapi {

// A task that waits for less than this time is not a problem.
inline constexpr Duration kSettleTime = std::chrono::seconds(15);

// `task` is the task that the problem is about.
void AddAdvice(const task_counts::Verdict& verdict, const Task& task, const View& view,
               WallTime now, Problem* problem);
std::string RollbackCommand(const Problem& of_service);
// Returns a task that has been blocked for some time, by an error before its start or by a closed
// port. Returns null if there is none.
TaskPtr StuckTaskOf(const pb::Service& service, const View& view, WallTime now);

// A time in which a service should have a running task, but has none.
struct Downtime {
  TaskPtr next;    // the waiting task that is closest to running
  WallTime since;  // the downtime has lasted at least since then
  // Whether a task failed or ended with its node at most a minute before `since`. The service may
  // then have been down for much longer: each crash and each reboot leaves tasks with new times.
  bool is_unplanned = false;
};
inline bool IsDown(const task_counts::Verdict& verdict) {
  // A job never has missing tasks.
  return verdict.counts.running == 0 && verdict.counts.missing > 0;
}
// Returns nothing for a job, for a service whose last task has completed, and for a new service
// whose tasks are still being prepared.
std::optional<Downtime> DowntimeOf(const task_counts::Verdict& verdict, const View& view);

}  // namespace swarm::controlapi
