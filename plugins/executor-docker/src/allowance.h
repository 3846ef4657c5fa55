// Translates a task's privileges, devices and GPUs into the engine's JSON.
#pragma once

#include <nlohmann/json.hpp>

#include "privileges/allowance.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::executor_docker {

namespace pb = ::docker::swarmkit::v1;

using privileges::Allowance;

// Adds Privileged, Devices and DeviceRequests to a HostConfig. The task must have passed
// Allowance::Check.
void AddPrivileges(const pb::Task& task, nlohmann::json* host_config);

}  // namespace swarm::executor_docker
