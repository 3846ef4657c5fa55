// A task's cables (veth pairs): from its namespace to the bridges of its networks and the gateway.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "links/nft_elements.h"
#include "links/prefix.h"
#include "swarm/status.h"
#include "switch_kernel.h"

namespace swarm::network_overlay {

// What a switch knows of a task. It is also stored in the alias of the task's port at the gateway,
// so that a later run can recover it.
struct PluggedTask {
  std::string id;
  std::uint32_t address = 0;   // the task's address at the gateway
  std::size_t interfaces = 0;  // one for each network
  bool outside = true;
  // The remaining members are unknown until this run has plugged the task.
  bool ingress = false;
  bool standalone = false;
  // The names of the interfaces in the task's namespace, ordered like `networks`.
  std::vector<std::string> interface_names = {};
  std::size_t way_out = 0;  // index of the interface to the gateway
  // The destinations of the routes that a container engine made. See FitBesideOtherNetworks.
  std::vector<links::Prefix> other_routes = {};
  std::vector<std::string> networks = {};
  std::optional<links::NetworkNamespace> space = {};
  // A socket in the namespace `space`. It is set if the task has networks.
  std::optional<links::NftSocket> nftables = {};

  // Returns the names of the task's cables in the switch.
  std::vector<std::string> Ports() const;
  std::string ToAlias() const;
  static std::optional<PluggedTask> FromAlias(std::string_view alias);
};

struct VethPair {
  std::string port;  // the name of the end in the switch
  int bridge = 0;
  std::string name;  // the name of the end in the task's namespace
  std::string mac;
  int mtu = 0;
  links::Prefix address;
  std::optional<base::IpPrefix> twin = {};
  struct StaticRoute {
    base::IpPrefix to;
    base::IpAddress via;
  };
  std::vector<StaticRoute> static_routes = {};  // in the task's namespace
  std::string alias = {};                       // set only on the cable that leads to the gateway
  bool isolated = false;                        // tasks do not reach each other through its bridge
};

// Creates the cables that are missing or wrong. After an error, none of the task's cables is left.
// With `own_routes`, a route that a program has removed or replaced is not restored, because that
// would lead traffic past a VPN.
Status CreateVethPairs(SwitchKernel& kernel, const links::NetworkNamespace& task,
                       const std::vector<VethPair>& cables, bool own_routes);

}  // namespace swarm::network_overlay
