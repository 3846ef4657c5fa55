// Holds the task's command back until the executor has connected its network. Meanwhile,
// the task's folder has a named pipe, `unconnected`. The executor, or its successor after a
// restart, writes a byte to that pipe to release the command.
#pragma once

#include <sys/types.h>

#include <string>

#include "supervisor/system.h"

namespace swarm::supervisor {

// A function that returns a string returns an error message, which is empty on success.
class NetworkGate {
 public:
  explicit NetworkGate(const std::string& folder) : path_(folder + "/unconnected") {}

  // Closes the gate by creating the pipe.
  std::string Close();
  // Returns once the network is connected. The descriptor `children` signals the exit of child
  // processes, so that an early exit of `command` is noticed.
  std::string Await(int children, pid_t command);
  // Removes the pipe. Call it once the command has been executed.
  void Remove();

 private:
  const std::string path_;
  base::Fd pipe_;
};

}  // namespace swarm::supervisor
