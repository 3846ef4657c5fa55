// The part of the kernel that carries this node's tasks: one network namespace, the *switch*. It
// has a bridge and a tunnel for each overlay network, and the gateway through which tasks reach
// everything else.
//
//   task ─eth0─ bridge of network A ─ tunnel ═══ other nodes
//        ─eth1─ bridge of network B ─ tunnel ═══ other nodes
//        ─gateway─ bridge "gateway" ─(routing, name server, published ports)─ uplink ─ host
//
// A task may also have no cable to the bridge "gateway". The bridge of one of its networks is then
// its gateway, and the switch knows the task by its address on that network.
//
// On the host there are only the other end of the uplink and what switch_traces.h names. So
// removing those and the namespace removes everything. A small helper process holds the namespace
// while swarmd is restarted, and ends together with the last task.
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
  int mtu = 1450;  // inside
  bool encrypted = false;
  bool internal = false;  // its tasks reach nothing else through it
  bool ingress = false;
  // Of this node on the network, with prefix length. Needed on the ingress network only.
  std::string node_address;
  std::optional<base::IpPrefix> ipv6_subnet = {};  // of the twins of its addresses
};

// That an address of a network lives on another node.
struct RemotePeer {
  std::string address;  // "10.0.1.7/24"
  std::string mac;      // "02:42:0a:00:01:07"
  std::string node;     // the other node's address for tunnels
  // Of the task in the managers' store, so a later owner of the address has a higher one. 0:
  // unknown.
  std::uint64_t version = 0;

  friend auto operator<=>(const RemotePeer&, const RemotePeer&) = default;
};

// How a task's namespace is to be connected.
struct TaskPlug {
  struct Interface {
    std::string network;  // id
    std::string address;  // with prefix length
    std::string mac;
  };
  std::string task_id;
  std::string network_namespace;  // path
  std::vector<Interface> interfaces;
  bool outside = true;   // it reaches the outside: it is not only on internal networks
  bool sctp = false;     // it has such a published port
  bool ingress = false;  // it has ports of the routing mesh
  // Its namespace may have interfaces of a container engine.
  bool other_networks = false;
  // An engine may add interfaces later, and the namespace lives on after the task is unplugged.
  bool standalone = false;
  // Index of the interface that is also its way out. Unset: it gets an interface for that. A task
  // that is connected already keeps the interfaces that it has.
  std::optional<std::size_t> way_out = {};
};

// Of encrypted networks: the cluster's keys for "networking:ipsec".
struct TunnelKey {
  std::uint64_t time = 0;  // Lamport's
  std::string key;         // 16 bytes

  friend bool operator==(const TunnelKey&, const TunnelKey&) = default;
};

struct SwitchOptions {
  std::string state_dir;       // tells the switches of several nodes on one machine apart
  std::string helper;          // path of the program that holds the namespace
  std::string tunnel_address;  // of this node for tunnels; empty: tasks reach only each other
  std::uint16_t tunnel_port = 4789;
  std::string gateway_subnet = "169.254.64.0/18";  // of the tasks' addresses at the gateway
  std::string private_address = {};  // that a NAT translates to `tunnel_address`; empty: no NAT
  std::vector<base::IpPrefix> trusted_sources = {};  // of tunnel packets, besides the members
};

// Threading: one caller at a time. Calls reach the kernel before they return.
class Switch {
 public:
  static std::unique_ptr<Switch> Make(SwitchOptions options, Logger log);
  // Why this process cannot have one; OK if it can.
  static Status MissingRights();
  static bool KernelHasIpv6();
  // Raises the host's limits of ARP and NDP entries, which count those of all namespaces.
  static void AllowManyNeighbours(const Logger& log);
  virtual ~Switch() = default;

  // Takes over the namespace that an earlier run has left, or makes one.
  virtual Status Open() = 0;
  virtual bool open() const = 0;
  // Removes everything from the kernel.
  virtual void Remove() = 0;
  // Makes right what others have changed since: a firewall was started on the host, the helper was
  // killed. To be called every few seconds.
  virtual Status Maintain() = 0;
  // Kills the helper if it has not run during the last few calls, which are to be some seconds
  // apart. Returns whether it did; Maintain then starts another one.
  virtual bool EndHungHelper() = 0;
  // What the operator has to do about the host's firewall, as Maintain has found; empty: nothing.
  virtual std::string firewall_problem() const = 0;

  // From now on the gateway, the uplink and the host forward IPv6, too.
  virtual Status UseIpv6() = 0;
  virtual bool uses_ipv6() const = 0;

  // Replaces those of SwitchOptions. Each network and its peers must then be set again.
  virtual void SetTunnelAddress(const std::string& address, const std::string& private_address) = 0;

  virtual Status SetNetwork(const OverlayNetwork& network) = 0;
  virtual void RemoveNetwork(std::string_view id) = 0;
  // Ids, also of those that an earlier run has left. They work once SetNetwork has named them.
  virtual std::vector<std::string> Networks() const = 0;
  virtual Status SetPeer(std::string_view network, const RemotePeer& peer) = 0;
  virtual void RemovePeer(std::string_view network, const RemotePeer& peer) = 0;
  // Makes the kernel's entries what they should be. Returns how many were wrong.
  virtual Result<int> Repair(std::string_view network, const std::vector<RemotePeer>& peers) = 0;

  // The largest packet, with the tunnel's headers, that reaches all other nodes. Tasks and
  // published ports send no larger ones from now on. It is kept over a restart; 0: it was never
  // set.
  virtual Status SetPathMtu(int bytes) = 0;
  virtual int PathMtu() const = 0;

  // The tunnel port accepts packets only from these addresses and from the nodes of peers.
  virtual void AdmitMember(const std::string& address) = 0;
  virtual Status AdmitOnly(const std::set<std::string>& addresses) = 0;

  // Whether all networks are encrypted. It may be called before Open. Afterwards each network and
  // its peers must be set again.
  virtual Status EncryptAll(bool all) = 0;
  // For encrypted networks, whose packets are dropped until then. Replaces earlier ones.
  virtual Status SetKeys(const std::vector<TunnelKey>& keys) = 0;

  // Connects a task; what is there already is adopted. Returns the task's address at the gateway,
  // by which the switch knows it.
  virtual Result<std::string> Plug(const TaskPlug& plug) = 0;
  // Many take hardly longer than one.
  virtual void Unplug(const std::vector<std::string>& task_ids) = 0;
  // Tasks that an earlier run has plugged in.
  virtual std::vector<std::string> Plugged() const = 0;

  // Makes the switch answer for a task's address on the ingress network.
  virtual Status HoldAddress(std::string_view network, std::string_view address) = 0;
  virtual void DropAddresses(std::string_view network,
                             const std::vector<std::string>& addresses) = 0;
  // Makes it answer for these and no others. Returns whether anything was different.
  virtual Result<bool> HoldOnly(std::string_view network,
                                const std::vector<std::string>& addresses) = 0;

  // Sends packets with these marks back to where their connection came from. Replaces earlier ones
  // of that family.
  virtual Status SetReturnRoutes(const std::vector<ReturnRoute>& routes, bool ipv6) = 0;

  // Addresses within the switch: where the name server listens; the host's and the switch's end of
  // the uplink.
  virtual std::string gateway_address() const = 0;
  virtual std::string host_end() const = 0;
  virtual std::string switch_end() const = 0;
  // Name of the host's end of the uplink, and of the tables of this node.
  virtual std::string name() const = 0;

  // Applies a script for `nft -f`: all of it or nothing.
  virtual Status RulesInSwitch(const std::string& script) = 0;
  virtual Status RulesOnHost(const std::string& script) = 0;
  virtual Status RulesInTask(std::string_view task_id, const std::string& script) = 0;
  virtual Status ChangeInTask(std::string_view task_id, const links::ElementChanges& changes) = 0;
  // Runs `fn` on this thread inside the switch's namespace, for example to open a socket there.
  virtual Status InSwitch(Function<void()> fn) = 0;
  // Ends what the kernel remembers of connections to IPv4 addresses and their twins, in the switch
  // and in the namespaces of its tasks. Takes some milliseconds for each task that uses virtual
  // IPs.
  virtual void ForgetConnections(const std::vector<std::string>& addresses,
                                 links::Connections which) = 0;
};

}  // namespace swarm::network_overlay
