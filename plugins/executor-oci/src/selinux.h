// SELinux labels for containers whose service asks for them. Others keep the label of swarmd.
#pragma once

#include <optional>
#include <string>

#include "privileges/container_keys.h"
#include "supervisor/plan.h"
#include "swarm/task.h"

namespace swarm::executor_oci {

// The labels that the machine's policy has for containers, without a level.
struct SelinuxPolicy {
  std::string process = "system_u:system_r:container_t";
  std::string file = "system_u:object_r:container_file_t";
};

// [blocking] Returns nothing on a machine without SELinux.
std::optional<SelinuxPolicy> FindSelinuxPolicy();

// Sets the labels of the mounts in `plan`, and returns that of the processes, which may be "".
std::string PlanSelinuxLabels(const pb::Task& task, const privileges::ContainerKeys& keys,
                              const SelinuxPolicy& policy, supervisor::Plan* plan);

}  // namespace swarm::executor_oci
