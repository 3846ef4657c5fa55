// Runs a task's `post_start` and `pre_stop` hooks (model/hooks.h) in its container.
// Threading: [loop].
#pragma once

#include <string>
#include <vector>

#include "conditions/task_notes.h"
#include "model/hooks.h"
#include "swarm/log.h"
#include "task_step.h"

namespace swarm::agent {

class TaskHooks final : public TaskStep {
 public:
  struct Parts {
    AsyncScope& scope;
    Logger log;
    conditions::HookProgress progress;  // as it was stored
    Function<void(conditions::HookProgress)> store;
    Function<bool()> is_stored;
  };
  // The container's templates must already be expanded.
  TaskHooks(Parts parts, const pb::ContainerSpec& container);

  void OnBegin(TaskRunner& task) override;
  void SetState(const std::string& task_id, pb::TaskState state) override;
  Async<Status> AfterStart(TaskRunner& task) override;
  Async<Status> BeforeStop(TaskRunner& task) override;
  void BeforePause(Duration longest) override;
  void AfterPause() override;
  void Amend(TaskRunner& task, const StepResult& result, pb::TaskStatus* status) override;

 private:
  Async<Status> RunPostStart();
  // Stores `begun`, and runs the hooks until one fails. Returns Aborted if the task's process has
  // exited, because its exit then says more than the hook's failure.
  Async<Status> RunAll(model::HookTime time, conditions::HookProgress begun);
  Async<Status> RunOne(const model::Hook& hook, const std::string& name);
  Async<bool> HasExited();
  void Store(conditions::HookProgress progress);

  Parts parts_;
  std::vector<model::Hook> post_start_;
  std::vector<model::Hook> pre_stop_;
  const Duration pre_stop_time_;
  TaskRunner* task_ = nullptr;
  bool begun_ = false;    // `starting_` was given its coroutine
  bool started_ = false;  // the executor has ended its Start
  int pauses_ = 0;
  SteadyTime paused_until_;
  std::string note_;  // a failure that does not change the task's course, for its last status
  Function<void(Status)> end_after_start_;  // set once AfterStart waits for `starting_`
  AsyncSlot starting_{parts_.scope};
};

}  // namespace swarm::agent
