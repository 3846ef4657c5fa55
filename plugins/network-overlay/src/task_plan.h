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
};

struct TaskPlan {
  std::string task_id;
  std::vector<PlannedNetwork> networks;   // in order, without the ingress network
  std::optional<PlannedNetwork> ingress;  // set if ports are published for the whole cluster
  std::vector<pb::PortConfig> host_ports;
  std::string publish_address;  // of the node, for host_ports; empty: all
  std::vector<std::string> name_servers;
  std::string resolv_conf;
  bool outside = true;
  bool ipv6 = false;  // one of its networks has it
  bool sctp = false;  // one of its ports has it
};

bool IsOverlay(const pb::Network& network);
// InvalidArgument if the managers have not given it what it needs.
Result<OverlayNetwork> NetworkOf(const pb::Network& network);
// `host_resolv_conf`: what the machine has, for its search domains.
Result<TaskPlan> PlanTask(const ConnectRequest& request, const std::string& host_resolv_conf);

}  // namespace swarm::network_overlay
