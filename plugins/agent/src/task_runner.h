// Walks one task through its states: one operation of its controller at a time, with the task's
// steps (task_step.h) in between.
// Threading: [loop].
#pragma once

#include <array>
#include <memory>
#include <optional>
#include <string>

#include "coroutines/async.h"
#include "state_machine.h"
#include "swarm/backoff.h"
#include "swarm/bind.h"
#include "swarm/executor.h"
#include "swarm/function.h"
#include "swarm/log.h"
#include "swarm/runtime.h"
#include "task_step.h"

namespace swarm::agent {

class TaskRunner : public std::enable_shared_from_this<TaskRunner> {
 public:
  struct Parts {
    Loop& loop;
    std::weak_ptr<Loop> weak_loop;
    AsyncScope& scope;
    const Clock& clock;
    Logger log;
    Duration retry_initial;
    Duration retry_maximum;
    std::string task_id;
    TaskSteps steps;
    bool stray;  // its controller only stops it, so no step is asked whether it may start
    // The status has changed.
    Function<void(const pb::TaskStatus&)> changed;
    // The same status, with the progress of an operation as its message.
    Function<void(const pb::TaskStatus&)> progressed;
  };
  TaskRunner(Parts parts, std::unique_ptr<Controller> controller, pb::TaskState desired,
             pb::TaskStatus status);
  ~TaskRunner();

  void Begin();
  // What was missing may be there.
  void Continue() { Run(); }
  // A newer version; the desired state only rises.
  void Update(std::unique_ptr<pb::Task> task);
  // Raises the desired state to SHUTDOWN without a manager. The task must not be stopping.
  void Stop();
  // Stops the task and makes it FAILED, unless it is stopping already.
  void Fail(Status why);
  // Shows the text as the status's message until the next operation ends.
  void ShowProgress(std::string text);
  // Lets the steps amend the status.
  void Review();
  // Cancels what is under way and lets go of the task, after removing its traces if `remove`.
  // `done` runs once, later. Further calls do nothing.
  void Close(bool remove, Function<void()> done);

  const pb::TaskStatus& status() const { return status_; }
  // Null when the task's output cannot be read. Not to be used any more once Close was called.
  LogSource* log_source() const { return dynamic_cast<LogSource*>(controller_.get()); }
  // For its other optional interfaces, under the same rule.
  Controller* controller() const { return controller_.get(); }
  pb::TaskState desired() const { return desired_; }
  bool is_stopping() const { return closing_ || desired_ >= pb::SHUTDOWN || !failure_.ok(); }
  // The last Check of a step has kept it from being prepared or started.
  bool is_held() const { return waited_; }
  const std::string& task_id() const { return parts_.task_id; }
  const TaskSteps& steps() const { return parts_.steps; }
  Loop& loop() const { return parts_.loop; }
  const Clock& clock() const { return parts_.clock; }
  // Its executor has failed to stop it, and is asked again.
  bool cannot_stop() const { return cannot_stop_; }
  // Close has given up removing its traces.
  bool removal_failed() const { return removal_failed_; }

 private:
  enum Hook { kAfterStart, kBeforeStop, kAfterExit, kBeforeRemoval, kHookCount };

  void Run();
  void RunSoon();
  // Acts on a new version or desired state.
  void Reconsider();
  void Launch(const Step& step);
  void StopAndKeepTraces(const Step& step);
  bool IsReady(const Step& step);
  // Begins the hook unless it has begun. Returns whether all steps have ended it; else Run follows.
  bool HasRun(Hook hook);
  Async<Status> CallSteps(Hook hook);
  bool IsReadyToStop();
  void OnDone(const Step& step, StepResult result);
  void Conclude(const Step& step, const StepResult& result);
  void OnProgress(std::string text);
  void PublishProgress();
  void Observe(const StepResult& result);
  void Publish(const pb::TaskStatus& before);
  void Retry();
  void CancelOperation();
  void ContinueClosing();
  void RemoveTraces(int attempts_left);
  void OnRemoved(int attempts_left, const Status& status);
  void LetGo();

  Parts parts_;
  std::unique_ptr<Controller> controller_;
  pb::TaskState desired_;
  pb::TaskStatus status_;
  std::unique_ptr<pb::Task> update_;  // for the controller, before its next operation
  Operation running_ = Operation::kNone;
  bool cancelled_ = false;  // the operation that runs
  std::unique_ptr<Timer> retry_;
  std::optional<StepResult> started_;  // the result of Start, while the steps hold it back
  Status failure_;                     // of a step
  Backoff backoff_{parts_.retry_initial, parts_.retry_maximum};
  std::string progress_;                   // the newest text that is not published yet
  bool progress_shown_ = false;            // the manager has one in place of the status's message
  std::unique_ptr<Timer> progress_pause_;  // after a text was published
  bool waited_ = false;                    // the error of the status is from a step's Check
  bool cannot_stop_ = false;
  bool removal_failed_ = false;
  bool closing_ = false;
  bool remove_ = false;
  bool removed_ = false;
  Function<void()> closed_;
  std::array<std::optional<AsyncSlot>, kHookCount> hooks_;  // empty until the hook begins
};

}  // namespace swarm::agent
