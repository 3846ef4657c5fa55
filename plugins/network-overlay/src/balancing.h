// Rules for nftables that spread connections over the tasks of a service, as text for `nft -f`.
//
// Virtual IPs are translated in the namespace of the task that calls, so its address reaches the
// called task. Only the first packet of a connection sees the rules, so a task that is taken out of
// them keeps its connections.
//
// Published ports: the host passes them to the switch, with the client's address. The switch
// chooses a task of the service anywhere in the cluster.
//
//   task on this node            at its address on the gateway
//   task on another swarmd       at its address on the ingress network, on the published port. That
//                                node's switch passes it on, and sends the answer back this way.
//   task on a Docker Engine      the same, but from this node's address, because the engine would
//                                send the answer elsewhere
//
// Text that is no address is left out, so nobody can smuggle rules into a script.
//
// The rules count on this in the switch: the default route leads through the uplink's host end; the
// bridge of the tasks' addresses is called "gateway", and is in kGatewayGroup; and the bridge of
// the ingress network has the MAC address 02:42 followed by this node's ingress address.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "endpoint.h"
#include "links/nft_elements.h"

namespace swarm::network_overlay {

// The interface group of the bridges through which tasks leave the node.
inline constexpr std::uint32_t kGatewayGroup = 1;
// A network's gateway address leads to the machine, except for this port of the name server.
inline constexpr std::uint16_t kNameServerPortOnNetworks = 65053;

struct VirtualIp {
  std::string address = {};
  // Addresses of those that are ready, by slot. Empty: connections are refused.
  std::vector<std::string> tasks = {};
  // Addresses of the tasks whose connections appear to come from the virtual IP.
  std::vector<std::string> callers = {};

  friend bool operator==(const VirtualIp&, const VirtualIp&) = default;
};

struct TaskAddresses {
  std::string name_server;  // it answers for 127.0.0.11
  std::uint16_t name_server_port = 53;
  // Published ports arrive at the first address. If no server listens there, TCP connections go to
  // the second address, that of the task's hostname. Empty: the task needs no such rule.
  std::string at_gateway = {};
  std::string of_hostname = {};
  // The subnet of `at_gateway`, if other tasks reach that address. They must not get to a server
  // on another network, so of this subnet only the gateway, which is `name_server`, is redirected.
  std::string neighbours = {};
};

// A task's whole rules. `starting`: its program has yet to listen, so for some seconds connections
// to closed ports are dropped instead of refused.
std::string TaskRules(const std::vector<VirtualIp>& virtual_ips, const TaskAddresses& addresses,
                      bool starting = false);
std::string RemoveTaskRules(bool ipv6);
// Replaces `before` by `after` in the rules of a task; one without an address is none. If the rules
// do not have `before`, the changes fail as a whole: the task then needs all rules anew.
void ReplaceVirtualIp(const VirtualIp& before, const VirtualIp& after,
                      links::ElementChanges& changes);
// Whether the task with this socket has sent anything to a virtual IP.
bool HasCalledVirtualIps(const links::NftSocket& task);

struct PublishedTask {
  std::string ingress_address = {};
  std::string gateway_address = {};  // empty: it runs on another node
  std::uint16_t target = 0;
  bool on_swarmd = false;
  bool ready = true;
  bool ipv6 = false;  // it has the twins of its addresses

  friend bool operator==(const PublishedTask&, const PublishedTask&) = default;
};

struct PublishedService {
  Protocol protocol = Protocol::kTcp;
  std::uint16_t published = 0;
  // The addresses of this host at which alone the port is published, with commas between them.
  // Empty for all.
  std::string address = {};
  bool on_this_node_only = false;  // mode `host`
  std::vector<PublishedTask> tasks = {};
  // It is for a domain: only programs of this host reach it, at the addresses of
  // domains::kMeshSubnet.
  bool internal = false;

  friend bool operator==(const PublishedService&, const PublishedService&) = default;
};

// What both sides of the uplink need to know.
struct Uplink {
  std::string name;                        // of the host's end, and of the tables
  std::string host_end;                    // address
  std::string switch_end;                  // address
  std::string gateway_subnet;              // of tasks
  std::string ingress_subnet;              // empty: this node is not on the ingress network
  std::string ingress_address;             // of this node
  std::vector<std::string> ingress_nodes;  // addresses of the other nodes of ours
  bool ipv6 = false;                       // the family of all addresses here, and of the services
};

// Whole tables, which replace older ones of the same name in one step. Of several services with one
// port, only the first is published.
std::string HostRules(const Uplink& uplink, const std::vector<PublishedService>& services);
std::string SwitchRules(const Uplink& uplink, const std::vector<PublishedService>& services);

// Replace `before` by `after` in tables that have `before`, else see ReplaceVirtualIp; one without
// a published port is none. The host knows nothing of tasks: where only they change, its script is
// empty.
std::string ReplaceOnHost(const Uplink& uplink, const PublishedService& before,
                          const PublishedService& after);
std::string ReplaceInSwitch(const Uplink& uplink, const PublishedService& before,
                            const PublishedService& after);

// Answers must leave the switch where the connection came in, whatever address the client has. The
// rules mark them, and the switch needs for each of these:
//
//   ip rule add fwmark MARK table TABLE
//   ip route replace default via GATEWAY table TABLE
struct ReturnRoute {
  std::uint32_t mark = 0;
  std::uint32_t table = 0;
  std::string gateway;  // another node's ingress address, or the host's end of the uplink

  friend bool operator==(const ReturnRoute&, const ReturnRoute&) = default;
};
std::vector<ReturnRoute> ReturnRoutes(const Uplink& uplink);
// Changes the switch's table where only `ingress_nodes` differ.
std::string ReplaceNodes(const Uplink& before, const Uplink& after);

// What the kernel must be told besides, as files below /proc/sys, before the rules work. Those of
// the switch come before its interfaces.
struct KernelSetting {
  std::string file;
  std::string value;
};
std::vector<KernelSetting> HostSettings(const Uplink& uplink);
std::vector<KernelSetting> SwitchSettings();
std::vector<KernelSetting> TaskSettings(std::string_view gateway_interface);

}  // namespace swarm::network_overlay
