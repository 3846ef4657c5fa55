// Ends the tasks of an executor that the node no longer has, so that they do not run beside their
// replacements. Their processes are the children of a supervisor or of an engine's shim, whose
// command line names the task or its container. Threading: [loop].
#pragma once

#include <map>
#include <memory>
#include <string>

#include "swarm/executor.h"
#include "swarm/files.h"
#include "swarm/runtime.h"

namespace swarm::agent {

class StrayTasks {
 public:
  // Reads the machine's list of processes.
  explicit StrayTasks(FileSystem& files);

  // Returns a controller whose every operation ends the task, or null if it has no process here.
  std::unique_ptr<Controller> Control(const pb::Task& task, const std::string& executor,
                                      std::shared_ptr<Loop> loop) const;

 private:
  FileSystem& files_;
  std::multimap<std::string, int> supervisors_;  // by the id of a task or a container
  std::multimap<int, int> children_;             // by parent
};

}  // namespace swarm::agent
