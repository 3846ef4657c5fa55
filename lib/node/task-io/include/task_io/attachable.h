// Optional for a Controller: it can run the one-off tasks of `swarmctl run` (jobs/one_off.h). The
// Start of such a task waits for Attach. The rules of swarm/task_access.h apply.
#pragma once

#include "swarm/task_access.h"

namespace swarm::task_io {

class SWARM_EXPORT Attachable {
 public:
  virtual ~Attachable() = default;
  // Opens a stream that carries the input and output of the task's main command from its start, and
  // ends with its exit code. If the stream is destroyed earlier, the task is killed without seeing
  // the end of its input. `size` applies if the task has a terminal.
  virtual void Attach(TerminalSize size, StreamOpened opened) noexcept = 0;

 protected:
  static Status AwaitsNoClient() {
    return {Code::kFailedPrecondition, "the task does not wait for a client of `swarmctl run`"};
  }
};

}  // namespace swarm::task_io
