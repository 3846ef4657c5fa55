// The part of the kernel that carries this node's tasks: one network namespace, the *switch*. It
// has a bridge and a tunnel for each overlay network, and the gateway through which tasks reach
// everything else.
//
//   task ─eth0─ bridge of network A ─ tunnel ═══ other nodes
//        ─eth1─ bridge of network B ─ tunnel ═══ other nodes
//        ─gateway─ bridge "gateway" ─(routing, name server, published ports)─ uplink ─ host
//
// A *cable* is a veth pair between a task and a bridge. A task may have no cable to the bridge
// "gateway". The bridge of one of its networks is then its gateway, and the switch knows the task
// by its address on that network.
//
// On the host there are only the other end of the uplink and the things listed in switch_traces.h.
// So removing those and the namespace removes everything. A small helper process holds the
// namespace while swarmd is restarted, and exits together with the last task.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "balancing.h"
#include "base/ip_address.h"
#include "links/connections.h"
#include "swarm/function.h"
#include "swarm/log.h"
#include "swarm/status.h"

namespace swarm::network_overlay {

struct Subnet {
  std::string prefix;   // "10.0.1.0/24"
  std::string gateway;  // "10.0.1.1", the same on every node
  std::uint32_t tunnel_id = 0;
};

struct OverlayNetwork {
  std::string id;
  std::string name;
  std::vector<Subnet> subnets;
  int mtu = 1450;  // inside the tunnel
  bool encrypted = false;
  bool internal = false;  // tasks reach nothing outside through this network
  bool ingress = false;
  // This node's address on the network, with prefix length. Needed on the ingress network only.
  std::string node_address;
  std::optional<base::IpPrefix> ipv6_subnet = {};  // the subnet of the twins (see addresses.h)
};

// An address of a network that lives on another node.
struct RemotePeer {
  std::string address;  // "10.0.1.7/24"
  std::string mac;      // "02:42:0a:00:01:07"
  std::string node;     // the other node's address for tunnels
  // The task's version in the managers' store, or 0 if unknown. A later owner of the address has a
  // higher version.
  std::uint64_t version = 0;

  friend auto operator<=>(const RemotePeer&, const RemotePeer&) = default;
};

// How a task's namespace is to be connected.
struct TaskPlug {
  struct Interface {
    std::string network;  // the network's ID
    std::string address;  // with prefix length
    std::string mac;
  };
  std::string task_id;
  std::string network_namespace;  // the path of the task's namespace
  std::vector<Interface> interfaces;
  bool outside = true;   // false if the task is on internal networks only
  bool sctp = false;     // the task publishes an SCTP port
  bool ingress = false;  // the task has ports of the routing mesh
  // The task's namespace may have interfaces of a container engine.
  bool other_networks = false;
  // An engine may add interfaces later, and the namespace lives on after the task is unplugged.
  bool standalone = false;
  // The index of the interface that also carries the task's outbound traffic. If unset, the task
  // gets a separate interface for that. A task that is connected already keeps its interfaces.
  std::optional<std::size_t> way_out = {};
  // What an earlier task may have left in the namespace. See switch_reuse.h.
  enum class Leftovers : std::uint8_t { kNone, kInterfaces, kAll };
  Leftovers leftovers = Leftovers::kNone;
  bool own_routes = false;  // see CreateVethPairs
};

// A key for encrypted networks: one of the cluster's keys for "networking:ipsec".
struct TunnelKey {
  std::uint64_t time = 0;  // the key's Lamport time
  std::string key;         // 16 bytes

  friend bool operator==(const TunnelKey&, const TunnelKey&) = default;
};

struct SwitchOptions {
  std::string state_dir;  // tells the switches of several nodes on one machine apart
  std::string helper;     // path of the program that holds the namespace
  // This node's address for tunnels. If it is empty, tasks reach only the tasks on this node.
  std::string tunnel_address;
  std::uint16_t tunnel_port = 4789;
  // The subnet from which tasks get their addresses at the gateway.
  std::string gateway_subnet = "169.254.64.0/18";
  std::string private_address = {};  // the local address behind a NAT; empty without NAT
  // The sources from which tunnel packets are accepted, in addition to the cluster's members.
  std::vector<base::IpPrefix> trusted_sources = {};
};

// Threading: one caller at a time. Calls reach the kernel before they return.
class Switch {
 public:
  static std::unique_ptr<Switch> Make(SwitchOptions options, Logger log);
  // Returns why this process may not create a switch, or OK if it may.
  static Status MissingRights();
  static bool KernelHasIpv6();
  // Raises the host's limits of ARP and NDP entries, which count those of all namespaces.
  static void AllowManyNeighbours(const Logger& log);
  virtual ~Switch() = default;

  // Takes over the namespace that an earlier run has left, or creates a new namespace.
  virtual Status Open() = 0;
  virtual bool open() const = 0;
  // Removes everything from the kernel.
  virtual void Remove() = 0;
  // Repairs outside changes, such as a firewall that was started on the host or a helper that was
  // killed. Call this every few seconds.
  virtual Status Maintain() = 0;
  // Kills the helper if it has not run during the last few calls, which must be some seconds apart.
  // Returns whether it was killed. Maintain then starts a new helper.
  virtual bool EndHungHelper() = 0;
  // Returns what the operator has to do about the host's firewall, as found by Maintain, or "".
  virtual std::string firewall_problem() const = 0;

  // Makes the gateway, the uplink and the host forward IPv6 too.
  virtual Status UseIpv6() = 0;
  virtual bool uses_ipv6() const = 0;

  // Replaces the addresses of SwitchOptions. Each network and its peers must then be set again.
  virtual void SetTunnelAddress(const std::string& address, const std::string& private_address) = 0;

  virtual Status SetNetwork(const OverlayNetwork& network) = 0;
  virtual void RemoveNetwork(std::string_view id) = 0;
  // Returns the networks' IDs, including networks that an earlier run has left. Those can be used
  // once SetNetwork has been called for them.
  virtual std::vector<std::string> Networks() const = 0;
  virtual Status SetPeer(std::string_view network, const RemotePeer& peer) = 0;
  virtual void RemovePeer(std::string_view network, const RemotePeer& peer) = 0;
  // Makes the kernel's entries for the network match `peers`. Returns how many entries were wrong.
  virtual Result<int> Repair(std::string_view network, const std::vector<RemotePeer>& peers) = 0;

  // Sets the largest packet, with the tunnel's headers, that reaches all other nodes. Tasks and
  // published ports send no larger packets from now on. The value survives a restart. PathMtu
  // returns 0 if it was never set.
  virtual Status SetPathMtu(int bytes) = 0;
  virtual int PathMtu() const = 0;

  // The tunnel port accepts packets only from admitted addresses. AdmitMember and SetPeer each add
  // one, and AdmitOnly replaces all.
  virtual void AdmitMember(const std::string& address) = 0;
  virtual Status AdmitOnly(const std::set<std::string>& addresses) = 0;

  // Sets whether all networks are encrypted. This may be called before Open. Afterwards each
  // network and its peers must be set again.
  virtual Status EncryptAll(bool all) = 0;
  // Replaces the keys of encrypted networks. Until the first call, the packets of such networks are
  // dropped.
  virtual Status SetKeys(const std::vector<TunnelKey>& keys) = 0;

  // Connects a task, and adopts the interfaces that exist already. Returns the task's address at
  // the gateway, by which the switch knows the task.
  virtual Result<std::string> Plug(const TaskPlug& plug) = 0;
  // Unplugging many tasks takes hardly longer than unplugging one.
  virtual void Unplug(const std::vector<std::string>& task_ids) = 0;
  // Returns the IDs of all connected tasks, including those that an earlier run has plugged in.
  virtual std::vector<std::string> Plugged() const = 0;

  // Makes the switch answer for a task's address on the ingress network.
  virtual Status HoldAddress(std::string_view network, std::string_view address) = 0;
  virtual void DropAddresses(std::string_view network,
                             const std::vector<std::string>& addresses) = 0;
  // Makes the switch answer for exactly these addresses. Returns whether anything changed.
  virtual Result<bool> HoldOnly(std::string_view network,
                                const std::vector<std::string>& addresses) = 0;

  // Sends packets with these marks back to where their connection came from. Replaces the earlier
  // routes of that family.
  virtual Status SetReturnRoutes(const std::vector<ReturnRoute>& routes, bool ipv6) = 0;

  // These return the address at which the name server listens, and the addresses of the host's and
  // the switch's end of the uplink.
  virtual std::string gateway_address() const = 0;
  virtual std::string host_end() const = 0;
  virtual std::string switch_end() const = 0;
  // Name of the host's end of the uplink, and of the tables of this node.
  virtual std::string name() const = 0;

  // These apply a script for `nft -f`, or element changes, atomically.
  virtual Status RulesInSwitch(const std::string& script) = 0;
  virtual Status RulesOnHost(const std::string& script) = 0;
  virtual Status RulesInTask(std::string_view task_id, const std::string& script) = 0;
  virtual Status ChangeInTask(std::string_view task_id, const links::ElementChanges& changes) = 0;
  // Runs `fn` on this thread inside the switch's namespace, for example to open a socket there.
  virtual Status InSwitch(Function<void()> fn) = 0;
  // Removes the tracked connections to IPv4 addresses and their twins, in the switch and in the
  // namespaces of its tasks. Takes some milliseconds for each task that uses virtual IPs.
  virtual void ForgetConnections(const std::vector<std::string>& addresses,
                                 links::Connections which) = 0;
};

}  // namespace swarm::network_overlay
