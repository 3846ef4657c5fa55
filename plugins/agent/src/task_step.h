// The interface of a step, which takes part in a task's life from its arrival to its removal. Each
// task has one ordered list of steps, from Worker::MakeSteps. A step belongs to one task, unless it
// relates tasks to each other. Such a shared step ignores the IDs of tasks that it does not know.
// Threading: [loop].
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "coroutines/async.h"
#include "swarm/executor.h"
#include "swarm/runtime.h"

namespace swarm::agent {

class TaskRunner;

class TaskStep {
 public:
  struct Circumstances {
    std::string executor;
    bool stray = false;  // the node no longer has the executor, so the task is due to stop
    bool prepared = false;
    bool may_run = false;    // the task may already be running, as after a restart of swarmd
    bool restarted = false;  // the task has run here before, so its volumes have existed
  };
  virtual ~TaskStep() = default;

  // Adds a task that has not ended. Its templates must already be expanded.
  virtual void Add(const pb::Task& /*task*/, const Circumstances& /*circumstances*/) {}
  // Called once, when the task has its controller. The runner outlives the task's own steps.
  virtual void OnBegin(TaskRunner& /*task*/) {}
  // Whether the task must keep its state, unless it is to stop.
  virtual bool Holds() const { return false; }
  // Called before the task is prepared, and again with `starts` set before it is started. An error
  // says what the task waits for, and has no message if the wait is short. The later steps are then
  // not asked, and this step must have the task checked again when the wait may be over.
  virtual Status Check(const std::string& /*task_id*/, bool /*starts*/) { return {}; }

  // The runner awaits the next four functions, one step after the other, and calls each at most
  // once. A restart of swarmd makes a new runner, which may call them again. They may use the
  // controller's optional interfaces, but not its operations. The runner cancels them by destroying
  // them. Only an error of AfterStart changes the task's course; the others are logged.

  // The executor has started the task, which is reported as RUNNING afterwards. If the state is
  // RUNNING already, the task is from before a restart of swarmd. An error skips the later steps,
  // stops the task and makes it FAILED. Cancelled if the task is to stop.
  virtual Async<Status> AfterStart(TaskRunner& /*task*/) { co_return {}; }
  // A task that has not ended, and may never have started, is about to be stopped or removed. The
  // steps run in reverse order, and must limit their time.
  virtual Async<Status> BeforeStop(TaskRunner& /*task*/) { co_return {}; }
  // The task has ended, or its executor has removed it. Only the end of its removal waits for this.
  virtual Async<Status> AfterExit(TaskRunner& /*task*/) { co_return {}; }
  // The executor is about to remove what is left of the task. This is never cancelled.
  virtual Async<Status> BeforeRemoval(TaskRunner& /*task*/) { co_return {}; }

  // A snapshot pauses the task's processes from now on, for at most `longest`. Pauses may overlap.
  virtual void BeforePause(Duration /*longest*/) {}
  virtual void AfterPause() {}

  // May change the status after an operation with this `result`, and after TaskRunner::Review.
  virtual void Amend(TaskRunner& /*task*/, const StepResult& /*result*/,
                     pb::TaskStatus* /*status*/) {}
  // Called for each new status of the task, before the status is stored and reported.
  virtual void SetState(const std::string& /*task_id*/, pb::TaskState /*state*/) {}
  // `desired` is SHUTDOWN, or REMOVE if the task's slot or service is gone.
  virtual void SetStopping(const std::string& /*task_id*/, pb::TaskState /*desired*/) {}
  // Forgets a task that has ended or whose removal is complete, but not when only swarmd stops.
  // Returns the tasks to check again once all steps have forgotten this task.
  virtual std::vector<std::string> End(const std::string& /*task_id*/) { return {}; }
};

using TaskSteps = std::vector<std::shared_ptr<TaskStep>>;

}  // namespace swarm::agent
