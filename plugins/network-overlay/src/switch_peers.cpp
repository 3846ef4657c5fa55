// The entries by which a network's tunnels find the tasks of other nodes: for each task, the MAC of
// its address, and the node that the MAC is behind.
#include <algorithm>
#include <cctype>
#include <map>

#include "base/strings.h"
#include "switch_network.h"

namespace swarm::network_overlay {

Result<SwitchNetwork::Entry> SwitchNetwork::Read(const RemotePeer& peer) const {
  const auto address = links::ParsePrefix(peer.address);
  const auto node = base::IpAddress::Parse(peer.node);
  const Segment* segment = address ? SegmentOf(address->address) : nullptr;
  if (!segment) {
    return Status(Code::kInvalidArgument,
                  "network " + network_.name + " has no subnet with " + peer.address);
  }
  if (!node || node->ipv6() != over_ipv6_) {
    return Status(Code::kInvalidArgument,
                  peer.node + " is no " + (over_ipv6_ ? "IPv6" : "IPv4") +
                      " address of a node; give all nodes addresses of one family");
  }
  const std::string mac = base::ToLower(peer.mac);  // as the kernel writes it
  Entry entry{segment->tunnel, {{address->address, mac}}, {mac, *node}};
  if (network_.ipv6_subnet) {
    entry.neighbours.push_back({network_.ipv6_subnet->address.WithNumber(address->address), mac});
  }
  return entry;
}

Status SwitchNetwork::SetPeer(links::Links& links, const RemotePeer& peer) const {
  SWARM_ASSIGN_OR_RETURN(const Entry entry, Read(peer));
  if (entry.tunnel == 0) return Status::Ok();
  SWARM_RETURN_IF_ERROR(links.SetForwarding(entry.tunnel, entry.forwarding));
  for (const links::Neighbour& neighbour : entry.neighbours) {
    SWARM_RETURN_IF_ERROR(links.SetNeighbour(entry.tunnel, neighbour));
  }
  return Status::Ok();
}

Status SwitchNetwork::RemovePeer(links::Links& links, const RemotePeer& peer) const {
  SWARM_ASSIGN_OR_RETURN(const Entry entry, Read(peer));
  if (entry.tunnel == 0) return Status::Ok();
  const std::string& mac = entry.forwarding.mac;
  // The address may have another owner by now, whose entries must stay.
  const auto forwarding = links.FindForwarding(entry.tunnel, mac);
  if (forwarding.ok() && forwarding->node != entry.forwarding.node) return Status::Ok();
  for (const links::Neighbour& neighbour : entry.neighbours) {
    const auto actual = links.FindNeighbour(entry.tunnel, neighbour.address);
    if (!actual.ok() || actual->mac != mac) continue;
    SWARM_RETURN_IF_ERROR(links.RemoveNeighbour(entry.tunnel, neighbour.address));
  }
  // Keep the forwarding entry if another address still uses this MAC.
  SWARM_ASSIGN_OR_RETURN(const auto others, links.Neighbours(entry.tunnel));
  if (std::any_of(others.begin(), others.end(),
                  [&](const links::Neighbour& other) { return other.mac == mac; })) {
    return Status::Ok();
  }
  SWARM_RETURN_IF_ERROR(links.RemoveForwarding(entry.tunnel, entry.forwarding));
  // Make the bridge forget the MAC too. Otherwise it would send the packets for the address's next
  // owner into the tunnel.
  return links.ForgetLearnt(entry.tunnel, mac);
}

Result<int> SwitchNetwork::Repair(links::Links& links, const std::vector<RemotePeer>& peers) const {
  struct Wanted {
    std::map<base::IpAddress, std::string> macs;   // by address
    std::map<std::string, base::IpAddress> nodes;  // by MAC
  };
  std::map<int, Wanted> wanted;  // by tunnel
  for (const Segment& segment : segments_) {
    if (segment.tunnel != 0) wanted[segment.tunnel];
  }
  for (const RemotePeer& peer : peers) {
    // SetPeer has already reported invalid peers.
    const auto entry = Read(peer);
    if (!entry.ok() || entry->tunnel == 0) continue;
    for (const auto& [address, mac] : entry->neighbours) wanted[entry->tunnel].macs[address] = mac;
    wanted[entry->tunnel].nodes[entry->forwarding.mac] = entry->forwarding.node;
  }
  int wrong = 0;
  for (auto& [tunnel, entries] : wanted) {
    SWARM_ASSIGN_OR_RETURN(const auto forwardings, links.Forwardings(tunnel));
    for (const links::Forwarding& actual : forwardings) {
      const auto found = entries.nodes.find(actual.mac);
      if (found != entries.nodes.end() && found->second == actual.node) {
        entries.nodes.erase(found);
      } else if (found == entries.nodes.end()) {
        ++wrong;
        SWARM_RETURN_IF_ERROR(links.RemoveForwarding(tunnel, actual));
        SWARM_RETURN_IF_ERROR(links.ForgetLearnt(tunnel, actual.mac));
      }
    }
    for (const auto& [mac, node] : entries.nodes) {
      ++wrong;
      SWARM_RETURN_IF_ERROR(links.SetForwarding(tunnel, {mac, node}));
    }
    SWARM_ASSIGN_OR_RETURN(const auto neighbours, links.Neighbours(tunnel));
    for (const links::Neighbour& actual : neighbours) {
      const auto found = entries.macs.find(actual.address);
      if (found != entries.macs.end() && found->second == actual.mac) {
        entries.macs.erase(found);
      } else if (found == entries.macs.end()) {
        ++wrong;
        SWARM_RETURN_IF_ERROR(links.RemoveNeighbour(tunnel, actual.address));
      }
    }
    for (const auto& [address, mac] : entries.macs) {
      ++wrong;
      SWARM_RETURN_IF_ERROR(links.SetNeighbour(tunnel, {address, mac}));
    }
  }
  return wrong;
}

}  // namespace swarm::network_overlay
