// Stops the tasks of an executor that the node no longer has, so that they do not run beside their
// replacements. Their processes are the children of a supervisor or of an engine's shim, whose
// command line names the task or its container.
// Threading: [loop].
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "swarm/executor.h"
#include "swarm/files.h"
#include "swarm/runtime.h"

namespace swarm::agent {

// Returns whether the executor's tasks are external: they keep running without the executor, and
// StrayTasks cannot find their processes.
bool HasExternalTasks(const Executor* executor);

// Returns a controller for an external task. The controller keeps the task's state, so that the
// managers start no replacement, until they ask for the task to stop.
std::unique_ptr<Controller> HoldExternalTask(const pb::Task& task, const std::string& executor,
                                             std::shared_ptr<Loop> loop);

// Sets or clears the reason kExecutorMissing in the status.
void MarkMissingExecutor(bool missing, pb::TaskStatus* status);

class StrayTasks {
 public:
  // Reads the machine's list of processes.
  explicit StrayTasks(FileSystem& files);

  // Returns a controller whose every operation stops the task, or null if the task has no process
  // here.
  std::unique_ptr<Controller> Control(const pb::Task& task, const std::string& executor,
                                      std::shared_ptr<Loop> loop) const;

 private:
  FileSystem& files_;
  std::multimap<std::string, int> supervisors_;  // PIDs, by task ID or container ID
  std::multimap<int, int> children_;             // PIDs, by the parent's PID
};

}  // namespace swarm::agent
