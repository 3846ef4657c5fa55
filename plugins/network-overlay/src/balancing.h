// Rules for nftables that spread connections over the tasks of a service, as text for `nft -f`.
//
// Virtual IPs are translated in the namespace of the calling task, so the called task sees the
// caller's address. Only the first packet of a connection passes the rules, so a task that is taken
// out of the rules keeps its connections.
//
// When a client connects to a published port, the host passes the connection to the switch (the
// network namespace that carries the tasks' traffic, see switch.h), keeping the client's address.
// The switch chooses a task of the service anywhere in the cluster, and reaches it as follows:
//
//   task on this node            at its address on the gateway
//   task on another swarmd       at its address on the ingress network, on the published port. That
//                                node's switch passes it on, and sends the answer back this way.
//   task on a Docker Engine      the same, but from this node's address, because the engine would
//                                send the answer elsewhere
//
// Text that is not an address is left out, so nobody can inject rules into a script.
//
// The rules assume the following of the switch: the default route leads through the uplink's host
// end; the bridge of the tasks' addresses is called "gateway", and is in kGatewayGroup; and the
// bridge of the ingress network has the MAC address 02:42 followed by this node's ingress address.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "endpoint.h"
#include "links/nft_elements.h"

namespace swarm::network_overlay {

// The interface group of the bridges through which tasks leave the node.
inline constexpr std::uint32_t kGatewayGroup = 1;
// Connections to a network's gateway address go to the host. Only this port goes to the name server
// instead.
inline constexpr std::uint16_t kNameServerPortOnNetworks = 65053;

struct VirtualIp {
  std::string address = {};
  // The addresses of the ready tasks, in a stable order (see services.h). If empty, connections are
  // refused.
  std::vector<std::string> tasks = {};
  // Addresses of the tasks whose outgoing connections appear to come from the virtual IP.
  std::vector<std::string> callers = {};

  friend bool operator==(const VirtualIp&, const VirtualIp&) = default;
};

struct TaskAddresses {
  std::string name_server;  // the address that answers for 127.0.0.11
  std::uint16_t name_server_port = 53;
  // Published ports arrive at `at_gateway`. If no server listens there, TCP connections go to
  // `of_hostname`, the address of the task's hostname. If empty, the task needs no such rule.
  std::string at_gateway = {};
  std::string of_hostname = {};
  // The subnet of `at_gateway` if that address is on an overlay network, and otherwise empty.
  // Connections from other tasks in this subnet are not redirected to `of_hostname`, which may be
  // on a network that they must not reach. Connections from the subnet's gateway, whose address is
  // `name_server`, are still redirected.
  std::string neighbours = {};
};

// Returns all rules of a task. `starting` means that its program does not listen yet, so for some
// seconds connections to closed ports are dropped instead of refused.
std::string TaskRules(const std::vector<VirtualIp>& virtual_ips, const TaskAddresses& addresses,
                      bool starting = false);
// Returns the change of a task's rules after which, for `time`, connections to closed ports are
// dropped.
std::string DropAtClosedPorts(std::chrono::seconds time);
// Extends that to open ports for the same time.
std::string DropAtOpenPortsToo();
std::string RemoveTaskRules(bool ipv6);
// Replaces `before` by `after` in the rules of a task. To add or remove a virtual IP, pass a
// VirtualIp without an address for the other side. If the rules do not have `before`, the changes
// fail as a whole, and all rules must be rewritten.
void ReplaceVirtualIp(const VirtualIp& before, const VirtualIp& after,
                      links::ElementChanges& changes);
// Whether a task has sent anything to a virtual IP. `task` is a socket in its namespace.
bool HasCalledVirtualIps(const links::NftSocket& task);

struct PublishedTask {
  std::string ingress_address = {};
  std::string gateway_address = {};  // empty if the task runs on another node
  std::uint16_t target = 0;
  bool on_swarmd = false;
  bool ready = true;
  bool ipv6 = false;  // the task also has IPv6 addresses (see addresses.h)

  friend bool operator==(const PublishedTask&, const PublishedTask&) = default;
};

struct PublishedService {
  Protocol protocol = Protocol::kTcp;
  std::uint16_t published = 0;
  // The host addresses to which the port is restricted, separated by commas. If empty, the port is
  // published at all addresses.
  std::string address = {};
  bool on_this_node_only = false;  // mode `host`
  std::vector<PublishedTask> tasks = {};
  // Whether the port serves a domain. Only programs of this host reach such a port, at the
  // addresses of mesh::kMeshSubnet.
  bool internal = false;
  // The switch tells ports apart only by their numbers. If the published number leads elsewhere at
  // another address, the host translates it to this number. Otherwise it is 0.
  std::uint16_t renumbered = 0;

  std::uint16_t NumberInSwitch() const { return renumbered != 0 ? renumbered : published; }

  friend bool operator==(const PublishedService&, const PublishedService&) = default;
};

// The uplink is the veth pair between the host and the switch. These are the names and addresses
// that the rules on both sides need.
struct Uplink {
  std::string name;                        // names the host's interface and the tables
  std::string host_end;                    // the address of the host's end
  std::string switch_end;                  // the address of the switch's end
  std::string gateway_subnet;              // the subnet of the tasks' gateway addresses
  std::string ingress_subnet;              // empty if this node is not on the ingress network
  std::string ingress_address;             // this node's address on the ingress network
  std::vector<std::string> ingress_nodes;  // addresses of the other swarmd nodes
  // Whether the addresses in this struct, and those of the services, are IPv6.
  bool ipv6 = false;
};

// Both return whole tables, which atomically replace older tables of the same name. If several
// services have the same port, only the first is published.
std::string HostRules(const Uplink& uplink, const std::vector<PublishedService>& services);
std::string SwitchRules(const Uplink& uplink, const std::vector<PublishedService>& services);

// Both replace `before` by `after` in the tables, and fail like ReplaceVirtualIp if the tables lack
// `before`. To add or remove a service, pass a PublishedService whose `published` is 0 for the
// other side. The host's rules do not mention tasks, so its script is empty if only the tasks
// change.
std::string ReplaceOnHost(const Uplink& uplink, const PublishedService& before,
                          const PublishedService& after);
std::string ReplaceInSwitch(const Uplink& uplink, const PublishedService& before,
                            const PublishedService& after);

// Replies must leave the switch where the connection came in, whatever address the client has. The
// rules mark the replies, and for each ReturnRoute the switch needs:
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
// Returns the changes of the switch's table if the uplinks differ only in `ingress_nodes`.
std::string ReplaceNodes(const Uplink& before, const Uplink& after);

// A kernel setting that the rules need, as a file below /proc/sys. Apply the switch's settings
// before creating its interfaces.
struct KernelSetting {
  std::string file;
  std::string value;
};
std::vector<KernelSetting> HostSettings(const Uplink& uplink);
std::vector<KernelSetting> SwitchSettings();
std::vector<KernelSetting> TaskSettings(std::string_view gateway_interface);

}  // namespace swarm::network_overlay
