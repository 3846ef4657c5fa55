// Optional for a Controller: it can run one-off tasks (constraint/one_off.h). The Start of such a
// task waits for Attach. The rules of swarm/task_access.h apply.
#pragma once

#include "swarm/task_access.h"

namespace swarm::task_io {

class SWARM_EXPORT Attachable {
 public:
  virtual ~Attachable() = default;
  // The stream carries the input and output of the task's own command from its beginning, and ends
  // with its exit code. The task is killed if the stream is destroyed earlier, and does not see an
  // end of its input then. `size` counts if the task has a terminal.
  virtual void Attach(TerminalSize size, StreamOpened opened) noexcept = 0;

 protected:
  static Status AwaitsNoClient() {
    return {Code::kFailedPrecondition, "the task does not wait for a client of `swarmctl run`"};
  }
};

}  // namespace swarm::task_io
