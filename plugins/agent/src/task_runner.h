// Walks one task through its states: one operation of its controller at a time.
// Threading: [loop].
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "port_check.h"
#include "state_machine.h"
#include "swarm/backoff.h"
#include "swarm/bind.h"
#include "swarm/executor.h"
#include "swarm/function.h"
#include "swarm/log.h"
#include "swarm/runtime.h"
#include "task_connection.h"

namespace swarm::agent {

class TaskRunner : public std::enable_shared_from_this<TaskRunner> {
 public:
  struct Parts {
    Loop& loop;
    std::weak_ptr<Loop> weak_loop;
    const Clock& clock;
    Logger log;
    Duration retry_initial;
    Duration retry_maximum;
    // Asks the task's start steps (start_step.h) before kPrepare and kStart. An error says what the
    // task waits for, and Continue follows.
    Function<Status(Operation)> ready;
    // Null: the task is on no network of the node.
    std::shared_ptr<TaskConnection> connection;
    // The status has changed.
    Function<void(const pb::TaskStatus&)> changed;
    // The same status, with the progress of an operation as its message.
    Function<void(const pb::TaskStatus&)> progressed;
    std::unique_ptr<PortCheck> ports = nullptr;  // null: the task has no domain
  };
  TaskRunner(Parts parts, std::unique_ptr<Controller> controller, pb::TaskState desired,
             pb::TaskStatus status);
  ~TaskRunner();

  void Begin();
  // What was missing may be there.
  void Continue() { Run(); }
  // A newer version; the desired state only rises.
  void Update(std::unique_ptr<pb::Task> task);
  // While it is held, the task makes no step towards its start.
  void Hold(bool held);
  // Stops the task because its machine shuts down, or has done so. With `may_complete`, the exit
  // code 0 makes it COMPLETE.
  void StopWithNode(bool may_complete);
  // Cancels what is under way and lets go of the task, after removing its traces if `remove`.
  // `done` runs once, later. Further calls do nothing.
  void Close(bool remove, Function<void()> done);
  // The traces stay until `hook` has called `done`.
  using RemovalHook = Function<void(Controller&, Function<void()> done)>;
  void BeforeRemoval(RemovalHook hook) { before_removal_ = std::move(hook); }

  const pb::TaskStatus& status() const { return status_; }
  // Null when the task's output cannot be read. Not to be used any more once Close was called.
  LogSource* log_source() const { return dynamic_cast<LogSource*>(controller_.get()); }
  // For its other optional interfaces, under the same rule.
  Controller* controller() const { return controller_.get(); }
  pb::TaskState desired() const { return desired_; }
  // Its executor has failed to stop it, and is asked again.
  bool cannot_stop() const { return cannot_stop_; }
  // Close has given up removing its traces.
  bool removal_failed() const { return removal_failed_; }

 private:
  void Run();
  // Acts on a new version or desired state.
  void Reconsider();
  void Launch(const Step& step);
  void StopAndKeepTraces(const Step& step);
  bool IsReady(const Step& step);
  // Whether nobody looks for the task here any more. If not, Run follows.
  bool IsWithdrawn();
  void OnDone(const Step& step, StepResult result);
  void OnProgress(std::string text);
  void PublishProgress();
  void Observe(const StepResult& result);
  void CheckPorts();
  void CheckPortsAfter(Duration delay);
  void Publish(const pb::TaskStatus& before);
  void Retry();
  void CancelOperation();
  void ContinueClosing();
  void RemoveTraces(int attempts_left);
  void OnRemoved(int attempts_left, const Status& status);
  void Disconnect();
  void LetGo();

  Parts parts_;
  std::unique_ptr<Controller> controller_;
  pb::TaskState desired_;
  pb::TaskStatus status_;
  std::unique_ptr<pb::Task> update_;  // for the controller, before its next operation
  Operation running_ = Operation::kNone;
  bool cancelled_ = false;  // the operation that runs
  std::unique_ptr<Timer> retry_;
  std::unique_ptr<Timer> port_timer_;
  Backoff backoff_{parts_.retry_initial, parts_.retry_maximum};
  std::string progress_;                   // the newest text that is not published yet
  bool progress_shown_ = false;            // the manager has one in place of the status's message
  std::unique_ptr<Timer> progress_pause_;  // after a text was published
  bool waited_ = false;                    // the error of the status is from `ready`
  bool held_ = false;
  bool with_node_ = false;
  bool may_complete_ = false;
  bool cannot_stop_ = false;
  bool removal_failed_ = false;
  bool closing_ = false;
  bool remove_ = false;
  Function<void()> closed_;
  RemovalHook before_removal_;
};

}  // namespace swarm::agent
