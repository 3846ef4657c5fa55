// Signals for a task, and the list of its processes. Optional: a Controller that also derives from
// these classes offers them, under the rules of swarm/task_access.h.
#pragma once

#include <vector>

#include "swarm/export.h"
#include "swarm/function.h"
#include "swarm/status.h"

namespace swarm::task_io {

class SWARM_EXPORT TaskSignals {
 public:
  virtual ~TaskSignals() = default;
  // Sends a signal from 1 to 64 to the task's first process. If the process exits as a result, that
  // counts as an ordinary exit of the task.
  virtual void Signal(int number, Function<void(Status)> done) noexcept = 0;
};

class SWARM_EXPORT TaskProcesses : public TaskSignals {
 public:
  // Gives the IDs that the task's processes have on the machine, without its supervisor.
  virtual void ListProcesses(Function<void(Result<std::vector<int>>)> done) noexcept = 0;
};

}  // namespace swarm::task_io
