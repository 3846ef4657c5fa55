// One task, "task", on the process executor.
#pragma once

#include "process_rig.h"
#include "task_fixture.h"

namespace swarm::executor_process {

using ProcessFixture = TaskFixture<ProcessRig, ProcessOptions>;

}  // namespace swarm::executor_process
