// Turns a task's specification into the setup of a process on this node.
#pragma once

#include "supervisor/setup.h"

namespace swarm::executor_process {

using namespace supervisor;

// Fails with InvalidArgument or Unimplemented if the task asks for something that no plain process
// can do. Fails with FailedPrecondition if the obstacle is specific to this node.
Result<TaskSetup> SetUp(const pb::Task& task, const NodeRules& rules);

// Returns how many mounts of files in /etc precede the task's own mounts in its plan.
std::size_t CountNameFiles(const pb::Task& task);

}  // namespace swarm::executor_process
