// What the shutdown of its machine means for one task. See worker_reboot.cpp.
// Threading: [loop].
#pragma once

#include "conditions/reboot.h"
#include "task_runner.h"
#include "task_step.h"

namespace swarm::agent {

class RebootStep final : public TaskStep {
 public:
  void Hold(bool held) { held_ = held; }
  // With `may_complete`, the exit code 0 makes the task COMPLETE.
  void Stop(TaskRunner& task, bool may_complete) {
    if (task.is_stopping()) return;
    stopped_ = true;
    may_complete_ = may_complete;
    task.Stop();
  }

  bool Holds() const override { return held_; }
  void Amend(TaskRunner& /*task*/, const StepResult& result, pb::TaskStatus* status) override {
    if (!stopped_ || status->state() != pb::SHUTDOWN) return;
    if (!may_complete_ || result.exit_code != 0) return conditions::AnnounceReboot(status);
    status->set_state(pb::COMPLETE);
    status->set_message("finished");
  }

 private:
  bool held_ = false;
  bool stopped_ = false;
  bool may_complete_ = false;
};

}  // namespace swarm::agent
