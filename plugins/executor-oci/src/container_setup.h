// What a task and its image mean for a container on this node.
#pragma once

#include "container_host.h"
#include "supervisor/image_defaults.h"
#include "supervisor/setup.h"

namespace swarm::executor_oci {

using supervisor::WithImageDefaults;

// Refuses what is wrong with the task whatever its image is.
Status CheckContainerTask(const pb::Task& task, const supervisor::NodeRules& rules,
                          const ContainerHost& host);

// All but plan.container, for a task that has the image's defaults.
Result<supervisor::TaskSetup> SetUpContainer(const pb::Task& task,
                                             const supervisor::NodeRules& rules);

bool UsesHostNetwork(const pb::Task& task);

}  // namespace swarm::executor_oci
