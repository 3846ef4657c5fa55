// Lets a controller that counts failed health checks ask the agent which failures to ignore.
#pragma once

#include <functional>

#include "swarm/export.h"
#include "swarm/runtime.h"

namespace swarm {

// [any] Whether a failed health check that began `age` ago says nothing about the task, for example
// because a backup has paused the task. `pid` is a process of the task on this machine, or 0.
using HealthExcuse = std::function<bool(Duration age, int pid)>;

// This interface is optional. A Controller (swarm/executor.h) also derives from it.
class SWARM_EXPORT HealthChecker {
 public:
  virtual ~HealthChecker() = default;
  // The agent calls this once, from its loop, before it starts the task or waits for it.
  virtual void SetHealthExcuse(HealthExcuse is_excused) noexcept = 0;
};

}  // namespace swarm
