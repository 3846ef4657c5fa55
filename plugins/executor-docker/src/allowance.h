// Privileges, devices and GPUs in the words of an engine.
#pragma once

#include <nlohmann/json.hpp>

#include "privileges/allowance.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::executor_docker {

namespace pb = ::docker::swarmkit::v1;

using privileges::Allowance;

// Adds Privileged, Devices and DeviceRequests to a HostConfig. The task is one that Check accepts.
void AddPrivileges(const pb::Task& task, nlohmann::json* host_config);

}  // namespace swarm::executor_docker
