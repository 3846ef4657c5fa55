// The rules that decide the state of a job's slots. They depend only on the stored tasks, so a new
// leader comes to the same decisions as the previous leader.
#pragma once

#include <cstdint>

#include "task_rules.h"

namespace swarm::orchestrator {

// Whether the task belongs to the job's present run. Every change of the service begins a new run.
bool IsOfThisRun(const pb::Service& service, const Task& task);

// Whether another task may follow the slot's last task. `tasks` has all of the slot's tasks in this
// run. The restart policy applies to failures only: a task lost with its node is always replaced.
bool MayRunAgain(const pb::Service& service, const Slot& tasks);

// The state of a job's slot in this run. A task is "wanted" until it is told to stop.
struct JobSlot {
  TaskPtr complete;       // the task that has completed the slot
  TaskPtr wanted;         // otherwise, the task that should complete it
  bool given_up = false;  // the slot has failed too often
  Slot surplus;           // further wanted tasks, and duplicate completions
  // Whether the slot is neither finished nor in progress, and so needs a task.
  bool IsFree() const { return !complete && !wanted && !given_up; }
};
JobSlot JudgeJobSlot(const pb::Service& service, const Slot& tasks);

// Returns this run's tasks in the slot of `task`, including `task` itself.
Slot TasksOfThisRun(const Reader& reader, const pb::Service& service, const Task& task);

// Returns the slot's terminated tasks that exceed the history `limit`. `tasks` has all of the
// slot's tasks. Tasks that determine the job's state are never returned.
Slot JobHistoryBeyond(const pb::Service& service, const Slot& tasks, std::int64_t limit);

}  // namespace swarm::orchestrator
