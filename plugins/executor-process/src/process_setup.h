// What a task's specification means for a process on this node.
#pragma once

#include "supervisor/setup.h"

namespace swarm::executor_process {

using namespace supervisor;

// InvalidArgument or Unimplemented when a process cannot be what the task asks for;
// FailedPrecondition when it cannot be on this node.
Result<TaskSetup> SetUp(const pb::Task& task, const NodeRules& rules);

}  // namespace swarm::executor_process
