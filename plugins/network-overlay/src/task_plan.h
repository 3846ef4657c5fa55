// What a task's object means for its networks. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "endpoint.h"
#include "swarm/status.h"
#include "swarm/task_networks.h"
#include "switch.h"

namespace swarm::network_overlay {

struct PlannedNetwork {
  OverlayNetwork network;
  std::string address;  // with prefix length
  Endpoint endpoint;    // without id and member
  bool of_own_stack = false;
};

struct TaskPlan {
  std::string task_id;
  std::vector<PlannedNetwork> networks;   // in order, without the ingress network
  std::optional<PlannedNetwork> ingress;  // set if it has ports of the routing mesh
  std::vector<pb::PortConfig> host_ports;
  // One for each of host_ports, as PublishedService has it.
  std::vector<std::string> host_addresses;
  std::string stack;    // empty: of none
  std::string service;  // its name
  std::vector<std::string> name_servers;
  std::string resolv_conf;
  std::string health_command;  // its beginning, in lower case
  // The name server at the gateway has to be added to `resolv_conf`, which names no other.
  bool needs_name_server = false;
  bool outside = true;
  bool ipv6 = false;  // one of its networks has it
  bool sctp = false;  // one of its ports has it
  // Beside overlay networks it has some that its executor connects, such as macvlan.
  bool other_networks = false;
  // It is a container outside of services. Its engine gives it the way out and other names, and its
  // networks can change while it runs.
  bool standalone = false;
  bool reachable_while_starting = false;

  // If not, the task has only the gateway: the way out of the node, and its ports in mode `host`.
  bool OnOverlay() const { return !networks.empty() || ingress; }
  // Ids of the networks whose names the task finds. The first that knows a name answers.
  std::vector<std::string> SearchOrder() const;
  // Index of the network that can also be the way out of a stack's task, as under Compose.
  std::optional<std::size_t> WayOut() const;
};

bool IsOverlay(const pb::Network& network);
bool HasOverlay(const pb::Task& task);
// InvalidArgument if the managers have not given it what it needs.
Result<OverlayNetwork> NetworkOf(const pb::Network& network);
// `host_resolv_conf`: what the machine has.
Result<TaskPlan> PlanTask(const ConnectRequest& request, const std::string& host_resolv_conf);

}  // namespace swarm::network_overlay
