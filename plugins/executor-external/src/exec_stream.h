// Asks the executor's external program to run a command in a task.
#pragma once

#include <memory>
#include <string>

#include "program.h"
#include "swarm/task_access.h"

namespace swarm::executor_external {

// Threading: [loop], on the program's loop. The returned stream may be used on any thread.
Result<std::unique_ptr<TaskStream>> OpenExec(Program& program, const std::string& task_id,
                                             const ExecOptions& options);

}  // namespace swarm::executor_external
