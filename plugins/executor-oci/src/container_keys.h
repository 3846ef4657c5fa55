// Applies the keys of privileges/container_keys.h, GPUs and SELinux labels to a container.
#pragma once

#include "container_host.h"
#include "supervisor/plan.h"
#include "swarm/task.h"

namespace swarm::executor_oci {

// [blocking] Changes a plan whose container is described already.
Status PlanContainerKeys(const pb::Task& task, const ContainerHost& host, supervisor::Plan* plan);

}  // namespace swarm::executor_oci
