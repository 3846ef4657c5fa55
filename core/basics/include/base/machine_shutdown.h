// Optional for an Agent: it takes part in the shutdown of its machine.
#pragma once

#include "swarm/export.h"
#include "swarm/function.h"
#include "swarm/runtime.h"

namespace swarm::base {

// Threading: [any], and so are the callbacks.
class SWARM_EXPORT MachineShutdown {
 public:
  virtual ~MachineShutdown() = default;
  // Stops all tasks, starts no more, and tells the managers. `begun` gets the longest time until
  // `done`. Neither need run if the agent is stopped meanwhile.
  virtual void StopTasks(Function<void(Duration)> begun, Function<void()> done) noexcept = 0;
};

}  // namespace swarm::base
