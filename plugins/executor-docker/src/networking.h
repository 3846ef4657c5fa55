// A task's networks as an engine sees them. Pure.
#pragma once

#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "swarm/task_networks.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::executor_docker {

namespace pb = ::docker::swarmkit::v1;

// One network of a task.
struct TaskNetwork {
  std::string name;
  std::string id;           // the cluster's
  bool predefined = false;  // "bridge", "host": every engine has it
  bool unmarked = false;    // the engine takes no label of ours for it
  // Of POST /networks/create; null when the cluster does not say how to make it.
  nlohmann::json create;
  // Of EndpointsConfig and of POST /networks/.../connect.
  nlohmann::json endpoint;
};

// The cluster's network for published ports.
bool IsIngress(const pb::Network& network);

// Without the cluster's ingress network.
std::vector<TaskNetwork> NetworksOf(const pb::Task& task);

// Those that are left to the engine if `node` connects the others.
std::vector<TaskNetwork> NetworksBeside(const TaskNetworks& node, const pb::Task& task);

// Adds NetworkingConfig and HostConfig.NetworkMode for the first network. Engines before API 1.44
// take one at creation; all of them let further ones be connected afterwards.
void AddFirstNetwork(const std::vector<TaskNetwork>& networks, nlohmann::json* body);

}  // namespace swarm::executor_docker
