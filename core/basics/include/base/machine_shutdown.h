// An optional second interface of an Agent, for stopping its tasks when the machine shuts down.
#pragma once

#include "swarm/export.h"
#include "swarm/function.h"
#include "swarm/runtime.h"

namespace swarm::base {

// Threading: [any], and so are the callbacks.
class SWARM_EXPORT MachineShutdown {
 public:
  virtual ~MachineShutdown() = default;
  // Stops all tasks, starts no new tasks, and tells the managers. If stopping begins, `begun` gets
  // the longest time that it may take. `done` is called when stopping has finished. If the agent is
  // stopped in the meantime, the callbacks may never run.
  virtual void StopTasks(Function<void(Duration)> begun, Function<void()> done) noexcept = 0;
};

}  // namespace swarm::base
