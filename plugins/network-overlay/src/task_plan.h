// Derives a task's network setup from its task object. Pure functions.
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
  Endpoint endpoint;    // its `id` and `member` are not set
  bool of_own_stack = false;
};

struct TaskPlan {
  std::string task_id;
  std::vector<PlannedNetwork> networks;   // in order, without the ingress network
  std::optional<PlannedNetwork> ingress;  // set if the task has ports of the routing mesh
  std::vector<pb::PortConfig> host_ports;
  // One entry for each of `host_ports`, in the form of PublishedService::address.
  std::vector<std::string> host_addresses;
  std::string stack;            // empty if the task belongs to no stack
  std::string service;          // the service's name
  std::string gateway_network;  // the name in option::kGatewayNetwork, or empty
  std::vector<std::string> name_servers;
  std::string resolv_conf;
  std::string health_command;  // truncated, and in lower case
  // Whether `resolv_conf` names no server, so that the name server at the gateway has to be added.
  bool needs_name_server = false;
  bool outside = true;  // see TaskPlug::outside
  bool ipv6 = false;    // one of the task's networks has IPv6
  bool sctp = false;    // one of the task's ports uses SCTP
  // Besides overlay networks, the task has networks that its executor connects, such as macvlan.
  bool other_networks = false;
  // The task is a standalone container. Its engine provides its outbound route and further names,
  // and its networks can change while it runs.
  bool standalone = false;
  bool reachable_while_starting = false;
  // As under Compose, a stack's task serves until it exits, if no other task can.
  bool reachable_while_stopping = false;
  // The task is a VPN whose joiners may serve its ports. Its end cuts their connections.
  bool serves_by_joiners = false;
  TaskPlug::Leftovers leftovers = TaskPlug::Leftovers::kNone;
  bool own_routes = false;  // see TaskPlug

  // If false, the task has only the gateway, for outbound traffic and its ports in mode `host`.
  bool OnOverlay() const { return !networks.empty() || ingress; }
  // Ids of the networks whose names the task finds. The first that knows a name answers.
  std::vector<std::string> SearchOrder() const;
  // Returns the index of the network that can also carry a stack task's outbound traffic, as in
  // Compose.
  std::optional<std::size_t> EgressNetwork() const;
};

bool IsOverlay(const pb::Network& network);
bool HasOverlay(const pb::Task& task);
// Fails with InvalidArgument if the managers' allocation of the network is missing or invalid.
Result<OverlayNetwork> NetworkOf(const pb::Network& network);
// `host_resolv_conf` is the content of the machine's resolv.conf.
Result<TaskPlan> PlanTask(const ConnectRequest& request, const std::string& host_resolv_conf);

}  // namespace swarm::network_overlay
