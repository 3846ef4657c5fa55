// Optional for a Controller: its task can run again under the same id. The agent uses this to
// restart a task while no manager is available to create a new task.
#pragma once

#include "swarm/export.h"
#include "swarm/function.h"
#include "swarm/status.h"

namespace swarm::task_io {

class SWARM_EXPORT Restartable {
 public:
  virtual ~Restartable() = default;
  // Forgets the run of a task that has exited. After an OK, the task's next controller starts it
  // again instead of adopting the earlier run. The logs are kept. `done` may run on any thread, and
  // need not run after Close.
  virtual void ForgetRun(Function<void(Status)> done) noexcept = 0;
};

}  // namespace swarm::task_io
