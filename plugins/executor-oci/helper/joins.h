// The namespaces of other tasks that a container enters.
#pragma once

#include <string>

#include "supervisor/plan.h"

namespace swarm::executor_oci {

// Mounts each of them in the folder `joined` of the bundle, which must be the working folder. With
// an IPC namespace comes its /dev/shm. Returns an error message, or "".
std::string MountJoinedNamespaces(const supervisor::PlanContainer& container);

}  // namespace swarm::executor_oci
