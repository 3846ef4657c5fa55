// The interface of a step that can hold a task back before its start. `Worker` keeps the steps in
// one ordered list, and calls each function on the steps in that order. A step ignores the IDs of
// tasks that it does not know.
// Threading: [loop].
#pragma once

#include <string>
#include <vector>

#include "swarm/executor.h"

namespace swarm::agent {

class StartStep {
 public:
  struct Circumstances {
    std::string executor;
    bool stray = false;  // the node no longer has the executor, so the task is due to stop
    bool prepared = false;
    bool may_run = false;    // the task may already be running, as after a restart of swarmd
    bool restarted = false;  // the task has run here before, so its volumes have existed
  };
  virtual ~StartStep() = default;

  // Adds a task that has not ended. Its templates must already be expanded.
  virtual void Add(const pb::Task& task, const Circumstances& circumstances) = 0;
  // Called before the task is prepared, and again with `starts` set before it is started. An error
  // says what the task waits for, and has no message if the wait is short. The later steps are then
  // not asked, and this step must have the task checked again when the wait may be over.
  virtual Status Check(const std::string& task_id, bool starts) = 0;
  // Called for each new status of the task, before the status is stored and reported.
  virtual void SetState(const std::string& /*task_id*/, pb::TaskState /*state*/) {}
  // `desired` is SHUTDOWN, or REMOVE if the task's slot or service is gone.
  virtual void SetStopping(const std::string& /*task_id*/, pb::TaskState /*desired*/) {}
  // Forgets a task that has ended or whose removal is complete, but not when only swarmd stops.
  // Returns the tasks to check again once all steps have forgotten this task.
  virtual std::vector<std::string> End(const std::string& task_id) = 0;
};

}  // namespace swarm::agent
