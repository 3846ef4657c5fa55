// Holds the command back until the executor has connected its network. FOLDER/unconnected is a pipe
// while that lasts; the executor, or the next one after a restart, writes a byte to it.
#pragma once

#include <sys/types.h>

#include <string>

#include "supervisor/system.h"

namespace swarm::supervisor {

// Functions that return a text say what went wrong, or nothing.
class NetworkGate {
 public:
  explicit NetworkGate(const std::string& folder) : path_(folder + "/unconnected") {}

  // Creates the pipe.
  std::string Close();
  // Returns once the network is there. `children`: tells of ended ones, of which `command` is one.
  std::string Await(int children, pid_t command);
  // The command has been executed.
  void Remove();

 private:
  const std::string path_;
  base::Fd pipe_;
};

}  // namespace swarm::supervisor
