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
  base::IpAddress local = {};  // outer source address; if unspecified, the kernel chooses

  friend bool operator==(const Tunnel&, const Tunnel&) = default;
};

struct Link {
  int index = 0;
  std::string name;
  std::string kind;   // "bridge", "veth", "vxlan", or empty for a physical interface
  std::string alias;  // free text
  std::string mac;
  int mtu = 0;
  bool up = false;
  int bridge = 0;  // index of the bridge that it belongs to
  int peer = 0;    // for a veth, the index of the other end in its own namespace
  Tunnel tunnel;   // for a vxlan only
};

struct NewLink {
  std::string name;
  std::string mac = {};  // if empty, the kernel chooses
  int mtu = 0;           // if 0, the kernel chooses
  int bridge = 0;
  bool up = false;
  const NetworkNamespace* space = nullptr;  // the target namespace; if null, this namespace
};

struct LinkChange {
  std::optional<bool> up = {};
  std::optional<std::string> alias = {};
  std::optional<int> mtu = {};
  std::optional<std::string> mac = {};
  // An isolated port of a bridge reaches the bridge, but no other isolated port.
  std::optional<bool> isolated = {};
  std::optional<std::uint32_t> group = {};  // rules match it with `iifgroup`
};

struct Route {
  base::IpPrefix to;         // 0.0.0.0/0 for the default route
  base::IpAddress via = {};  // unspecified if the destination is on the link
  int link = 0;              // if 0, the link that leads to `via`
  std::uint32_t table = 0;   // 0 for the main table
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
  // Opens the interfaces of `space`, whichever namespace the calling thread is in.
  static Result<Links> Of(const NetworkNamespace& space);
  Links(Links&&) noexcept;
  Links& operator=(Links&&) noexcept;
  ~Links();

  Result<std::vector<Link>> List() const;
  Result<Link> Find(const std::string& name) const;  // fails with kNotFound
  Status AddBridge(const NewLink& link);
  // Creates a veth pair. The `peer` end is down at first.
  Status AddPair(const NewLink& link, const NewLink& peer);
  // The tunnel sends and receives in this namespace, even if its link is put into another. Learning
  // is off: see SetNeighbour and SetForwarding. Fails with kAlreadyExists if another tunnel has
  // this ID and port.
  Status AddTunnel(const NewLink& link, const Tunnel& tunnel, bool checksums = true);
  Status Change(int link, const LinkChange& change);
  // Succeeds if the link does not exist.
  Status Remove(const std::string& name);
  // Removes the links in one step, so that the kernel's wait of some 25 ms occurs only once.
  Status RemoveAll(const std::vector<std::string>& names);

  // Both return the addresses of one link, or of all links if `link` is 0, in order.
  Result<std::vector<Prefix>> Addresses(int link = 0) const;  // IPv4 only
  Result<std::vector<base::IpPrefix>> AllAddresses(int link = 0) const;
  Status AddAddress(int link, const base::IpPrefix& address);
  Status RemoveAddress(int link, const base::IpPrefix& address);
  // Returns the usable routes of all tables, including a route to each address of this namespace.
  // Routes of a link without a carrier are left out.
  Result<std::vector<Route>> Routes() const;
  // Makes the broadcast address of the subnet an ordinary address, until the link is set up again.
  Status RemoveBroadcastRoute(int link, const Prefix& subnet);
  // Replaces an existing route to the same destination.
  Status SetRoute(const Route& route);
  // Fails with kAlreadyExists if there is a route to the same destination.
  Status AddRoute(const Route& route);
  // Returns the rules that were added with AddMarkRule.
  Result<std::vector<MarkRule>> MarkRules() const;
  Status AddMarkRule(const MarkRule& rule);
  Status RemoveMarkRule(const MarkRule& rule);
  // Adds a rule for IPv4 packets that arrive from outside. They take the table's routes even if
  // their destination is an address of this namespace. Afterwards, the rules of AddMarkRule also
  // take precedence over local addresses.
  Status AddMarkRuleBeforeLocal(const MarkRule& rule);
  // Removes the rules that anybody has added, except those that block packets or lead to a table
  // that does.
  Status RemoveAddedRules();

  // Returns the permanent entries.
  Result<std::vector<Neighbour>> Neighbours(int link) const;
  // Fails with kNotFound if there is no such entry.
  Result<Neighbour> FindNeighbour(int link, const base::IpAddress& address) const;
  Status SetNeighbour(int link, const Neighbour& neighbour);
  Status RemoveNeighbour(int link, const base::IpAddress& address);
  Result<std::vector<Forwarding>> Forwardings(int tunnel) const;
  Status SetForwarding(int tunnel, const Forwarding& forwarding);
  // Fails with kNotFound if there is no such entry.
  Result<Forwarding> FindForwarding(int tunnel, const std::string& mac) const;
  // Does nothing if the MAC is behind another node.
  Status RemoveForwarding(int tunnel, const Forwarding& forwarding);
  // Makes the bridge forget that it has seen the MAC behind this port.
  Status ForgetLearnt(int port, const std::string& mac);

 private:
  explicit Links(std::unique_ptr<NetlinkSocket> socket);

  std::unique_ptr<NetlinkSocket> socket_;
};

}  // namespace swarm::links
