// A marker for a Controller whose Shutdown also removes the task and its logs, if the task's
// desired state is REMOVE. The agent first stops such a task with the desired state SHUTDOWN, and
// reads the logs before the removal.
#pragma once

#include "swarm/export.h"

namespace swarm::task_output {

class SWARM_EXPORT RemovesAtStop {
 public:
  virtual ~RemovesAtStop() = default;
};

}  // namespace swarm::task_output
