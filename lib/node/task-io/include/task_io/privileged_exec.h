// Optional for a Controller: runs a hook that asks for `privileged`, under the rules of
// swarm/task_access.h.
#pragma once

#include "swarm/export.h"
#include "swarm/task_access.h"

namespace swarm::task_io {

class SWARM_EXPORT PrivilegedExec {
 public:
  virtual ~PrivilegedExec() = default;
  // Like TaskExec::Exec, but the command has all capabilities, as with `docker exec --privileged`.
  // Call it only for a task with the label swarm.privileged-hooks, which admission has seen.
  virtual void ExecPrivileged(ExecOptions options, StreamOpened opened) noexcept = 0;
};

}  // namespace swarm::task_io
