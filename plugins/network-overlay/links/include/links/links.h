// The network interfaces of one namespace, with their addresses, routes and neighbours.
//
// Threading: one user at a time, on any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "links/network_namespace.h"
#include "links/prefix.h"
#include "swarm/status.h"

namespace swarm::links {

class NetlinkSocket;

struct Tunnel {
  std::uint32_t id = 0;  // VNI
  std::uint16_t port = 0;
  base::IpAddress local = {};  // outer source address; unspecified: the kernel chooses

  friend bool operator==(const Tunnel&, const Tunnel&) = default;
};

struct Link {
  int index = 0;
  std::string name;
  std::string kind;   // "bridge", "veth", "vxlan"; empty: a real one
  std::string alias;  // free text
  std::string mac;
  int mtu = 0;
  bool up = false;
  int bridge = 0;  // index of the bridge that it belongs to
  int peer = 0;    // veth: index of the other end, in that one's namespace
  Tunnel tunnel;   // vxlan
};

struct NewLink {
  std::string name;
  std::string mac = {};  // empty: the kernel chooses
  int mtu = 0;           // 0: the kernel chooses
  int bridge = 0;
  bool up = false;
  const NetworkNamespace* space = nullptr;  // where it is to be; null: here
};

struct LinkChange {
  std::optional<bool> up = {};
  std::optional<std::string> alias = {};
  std::optional<int> mtu = {};
  std::optional<std::string> mac = {};
  // Of a bridge's port: reaches the bridge, but no other isolated port.
  std::optional<bool> isolated = {};
  std::optional<std::uint32_t> group = {};  // rules match it with `iifgroup`
};

struct Route {
  base::IpPrefix to;         // 0.0.0.0/0: everything else
  base::IpAddress via = {};  // unspecified: the destination itself is on the link
  int link = 0;              // 0: the one that leads to `via`
  std::uint32_t table = 0;   // 0: the main one
};

// Packets with the mark take the routes of the table.
struct MarkRule {
  std::uint32_t mark = 0;
  std::uint32_t table = 0;
  bool ipv6 = false;

  friend auto operator<=>(const MarkRule&, const MarkRule&) = default;
};

struct Neighbour {
  base::IpAddress address;
  std::string mac;
};

// Where a tunnel sends frames for a MAC.
struct Forwarding {
  std::string mac;
  base::IpAddress node;
};

class Links {
 public:
  // Those of the namespace, whichever thread calls.
  static Result<Links> Of(const NetworkNamespace& space);
  Links(Links&&) noexcept;
  Links& operator=(Links&&) noexcept;
  ~Links();

  Result<std::vector<Link>> List() const;
  Result<Link> Find(const std::string& name) const;  // kNotFound
  Status AddBridge(const NewLink& link);
  // Two ends of one cable. The other one is down at first.
  Status AddPair(const NewLink& link, const NewLink& peer);
  // Sends and receives here, also if the link itself is put elsewhere. It learns nothing: see
  // SetNeighbour and SetForwarding. kAlreadyExists: another one has this id and port.
  Status AddTunnel(const NewLink& link, const Tunnel& tunnel, bool checksums = true);
  Status Change(int link, const LinkChange& change);
  // A missing one is fine.
  Status Remove(const std::string& name);
  // Takes hardly longer than removing one, for which the kernel waits some 25 ms.
  Status RemoveAll(const std::vector<std::string>& names);

  // All of the namespace, or those of one link, in order.
  Result<std::vector<Prefix>> Addresses(int link = 0) const;  // of IPv4
  Result<std::vector<base::IpPrefix>> AllAddresses(int link = 0) const;
  Status AddAddress(int link, const base::IpPrefix& address);
  Status RemoveAddress(int link, const base::IpPrefix& address);
  // Those of all tables that lead somewhere, with one to each address of this namespace. Routes of
  // a link without a carrier are left out.
  Result<std::vector<Route>> Routes() const;
  // Makes the last address of the link's subnet an ordinary one, until the link is set up again.
  Status RemoveBroadcastRoute(int link, const Prefix& subnet);
  // Replaces the one to the same destination.
  Status SetRoute(const Route& route);
  // kAlreadyExists: there is one to the same destination.
  Status AddRoute(const Route& route);
  // All that were made with AddMarkRule.
  Result<std::vector<MarkRule>> MarkRules() const;
  Status AddMarkRule(const MarkRule& rule);
  Status RemoveMarkRule(const MarkRule& rule);
  // For IPv4 packets that arrive from outside. They take the table's routes even if their
  // destination is an address of this namespace. From then on, that holds for AddMarkRule too.
  Status AddMarkRuleBeforeLocal(const MarkRule& rule);

  // Permanent entries.
  Result<std::vector<Neighbour>> Neighbours(int link) const;
  Result<Neighbour> FindNeighbour(int link, const base::IpAddress& address) const;  // kNotFound
  Status SetNeighbour(int link, const Neighbour& neighbour);
  Status RemoveNeighbour(int link, const base::IpAddress& address);
  Result<std::vector<Forwarding>> Forwardings(int tunnel) const;
  Status SetForwarding(int tunnel, const Forwarding& forwarding);
  Result<Forwarding> FindForwarding(int tunnel, const std::string& mac) const;  // kNotFound
  // Does nothing if the MAC is behind another node.
  Status RemoveForwarding(int tunnel, const Forwarding& forwarding);
  // Forgets that a bridge has seen the MAC behind one of its ports.
  Status ForgetLearnt(int port, const std::string& mac);

 private:
  explicit Links(std::unique_ptr<NetlinkSocket> socket);

  std::unique_ptr<NetlinkSocket> socket_;
};

}  // namespace swarm::links
