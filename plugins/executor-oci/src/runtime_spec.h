// A container in the words of the OCI runtime specification.
#pragma once

#include "container_host.h"
#include "supervisor/setup.h"

namespace swarm::executor_oci {

// [blocking] All but the layers. `task` has the image's defaults, and `plan` is what it means. The
// sources of mounts are those that the supervisor provides in the bundle (helper/bundle.h).
Result<supervisor::PlanContainer> DescribeContainer(const pb::Task& task,
                                                    const supervisor::Plan& plan,
                                                    const supervisor::NodeRules& rules,
                                                    const ContainerHost& host);

}  // namespace swarm::executor_oci
