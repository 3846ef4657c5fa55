#include "switch_network.h"

#include <poll.h>

#include <algorithm>
#include <utility>

#include "addresses.h"
#include "packet_sizes.h"
#include "switch_names.h"

namespace swarm::network_overlay {
namespace {

using links::ParsePrefix;
using links::Prefix;

constexpr int kSmallestIpv6Mtu = 1280;
constexpr int kLargestMtu = 65485;

Status InvalidNetwork(const OverlayNetwork& network, const std::string& what) {
  return {Code::kInvalidArgument, "network " + network.name + ": " + what};
}

Result<std::vector<SwitchNetwork::Segment>> ReadSegments(const OverlayNetwork& network) {
  std::vector<SwitchNetwork::Segment> out;
  for (const Subnet& subnet : network.subnets) {
    const auto prefix = ParsePrefix(subnet.prefix);
    const auto gateway = ParsePrefix(subnet.gateway);
    if (!prefix || prefix->bits > 30)
      return InvalidNetwork(network, subnet.prefix + " is not an IPv4 subnet");
    if (!gateway || !prefix->Contains(gateway->address)) {
      return InvalidNetwork(network,
                            "the gateway " + subnet.gateway + " is not in " + subnet.prefix);
    }
    if (subnet.tunnel_id == 0 || subnet.tunnel_id > kLastTunnelId) {
      return InvalidNetwork(network, "no tunnel has the id " + std::to_string(subnet.tunnel_id));
    }
    out.push_back({prefix->Subnet(), gateway->address, 0});
  }
  if (out.empty()) return InvalidNetwork(network, "it has no subnet");
  return out;
}

// Returns the bridge's MAC. Routed packets carry it to other nodes, so it must differ from the MACs
// of their bridges. A bridge without its own address gets the prefix 02:43, which no task has.
std::string BridgeMac(const OverlayNetwork& network, const std::string& switch_mac) {
  if (const auto own = ParsePrefix(network.node_address)) return links::MacOf(own->address);
  std::string mac = links::MacOf(static_cast<std::uint32_t>(HashOf(network.id + switch_mac)));
  return mac.replace(0, 5, "02:43");
}

}  // namespace

Result<SwitchNetwork> SwitchNetwork::Make(SwitchKernel& kernel, const OverlayNetwork& network,
                                          bool tunnels, const base::IpAddress& local,
                                          std::uint16_t port) {
  if (network.mtu < kSmallestMtu || network.mtu > kLargestMtu) {
    return InvalidNetwork(network, "the MTU cannot be " + std::to_string(network.mtu));
  }
  if (!network.node_address.empty() && !ParsePrefix(network.node_address)) {
    return InvalidNetwork(network, network.node_address + " is not an IPv4 address");
  }
  SWARM_ASSIGN_OR_RETURN(std::vector<Segment> segments, ReadSegments(network));
  SwitchNetwork out(network, std::move(segments));
  out.over_ipv6_ = local.ipv6();
  if (network.ipv6_subnet && (network.mtu < kSmallestIpv6Mtu || !Switch::KernelHasIpv6())) {
    if (!network.ingress) {
      return InvalidNetwork(
          network, "IPv6 needs kernel support and an MTU of at least 1280; this network's MTU is " +
                       std::to_string(network.mtu) + "; create the network without IPv6");
    }
    out.network_.ipv6_subnet.reset();
  }
  SWARM_RETURN_IF_ERROR(out.MakeBridge(kernel));
  SWARM_RETURN_IF_ERROR(out.SetAddresses(kernel.links));
  // Remove the subnets' broadcast routes. The kernel drops packets from a broadcast address, but a
  // client on a larger LAN may have that address.
  for (const Segment& segment : out.segments_) {
    SWARM_RETURN_IF_ERROR(kernel.links.RemoveBroadcastRoute(out.bridge_, segment.subnet));
  }
  SWARM_RETURN_IF_ERROR(out.SetIpv6Address(kernel));
  for (std::size_t i = 0; tunnels && i < network.subnets.size(); ++i) {
    SWARM_RETURN_IF_ERROR(
        out.MakeTunnel(kernel, {network.subnets[i].tunnel_id, port, local}, out.segments_[i]));
    if (!out.network_.ipv6_subnet) continue;
    // Without IPv6, the tunnel accepts no IPv6 neighbours.
    SWARM_RETURN_IF_ERROR(
        kernel.inside.Inside([&] { return EnableIpv6(TunnelName(network.subnets[i].tunnel_id)); }));
  }
  SWARM_ASSIGN_OR_RETURN(const std::vector<links::Link> all, kernel.links.List());
  for (const links::Link& link : all) {
    if (link.bridge == out.bridge_ && link.kind == "vxlan" &&
        std::none_of(out.segments_.begin(), out.segments_.end(),
                     [&](const Segment& segment) { return segment.tunnel == link.index; })) {
      SWARM_RETURN_IF_ERROR(kernel.links.Remove(link.name));
    }
  }
  return out;
}

Status SwitchNetwork::MakeBridge(SwitchKernel& kernel) {
  const std::string name = BridgeName(network_.id);
  SWARM_ASSIGN_OR_RETURN(const links::Link uplink, kernel.links.Find(kUplink));
  const std::string mac = BridgeMac(network_, uplink.mac);
  auto bridge = kernel.links.Find(name);
  if (!bridge.ok()) {
    SWARM_RETURN_IF_ERROR(
        kernel.links.AddBridge({.name = name, .mac = mac, .mtu = network_.mtu, .up = true}));
    bridge = kernel.links.Find(name);
    if (!bridge.ok()) return bridge.status();
  }
  bridge_ = bridge->index;
  const std::string alias = network_.id + " " + network_.name;
  if (bridge->alias == alias && bridge->mac == mac && bridge->mtu == network_.mtu) {
    return Status::Ok();
  }
  return kernel.links.Change(bridge_, {.alias = alias, .mtu = network_.mtu, .mac = mac});
}

// The node's own address comes first: the kernel prefers it as the source.
Status SwitchNetwork::SetAddresses(links::Links& links) const {
  std::vector<Prefix> wanted;
  const auto own = ParsePrefix(network_.node_address);
  const Segment* home = own ? SegmentOf(own->address) : nullptr;
  if (home) wanted.push_back({own->address, home->subnet.bits});
  for (const Segment& segment : segments_) {
    wanted.push_back({segment.gateway, segment.subnet.bits});
  }
  SWARM_ASSIGN_OR_RETURN(std::vector<Prefix> actual, links.Addresses(bridge_));
  // Ignore the task addresses that the switch answers for.
  std::erase_if(actual, [](const Prefix& address) { return address.bits == 32; });
  if (actual == wanted) return Status::Ok();
  for (const Prefix& address : actual) {
    SWARM_RETURN_IF_ERROR(links.RemoveAddress(bridge_, address));
  }
  for (const Prefix& address : wanted) {
    SWARM_RETURN_IF_ERROR(links.AddAddress(bridge_, address));
  }
  return Status::Ok();
}

// Gives the bridge only the IPv6 twin (see addresses.h) of this node's address. A network's twins
// share one subnet, so they need no gateway address.
Status SwitchNetwork::SetIpv6Address(SwitchKernel& kernel) const {
  const auto own = ParsePrefix(network_.node_address);
  if (!own || !network_.ipv6_subnet) return Status::Ok();
  SWARM_RETURN_IF_ERROR(kernel.inside.Inside([&] { return EnableIpv6(BridgeName(network_.id)); }));
  const base::IpPrefix wanted = OwnTwin(*own);
  SWARM_ASSIGN_OR_RETURN(const auto actual, kernel.links.AllAddresses(bridge_));
  for (const base::IpPrefix& old : actual) {
    if (old.bits < kTwinPrefix || old == wanted) continue;
    SWARM_RETURN_IF_ERROR(kernel.links.RemoveAddress(bridge_, old));
  }
  return kernel.links.AddAddress(bridge_, wanted);
}

Status SwitchNetwork::MakeTunnel(SwitchKernel& kernel, const links::Tunnel& tunnel,
                                 Segment& segment) const {
  const std::string name = TunnelName(tunnel.id);
  const auto found = kernel.links.Find(name);
  if (found.ok() && found->tunnel == tunnel && found->bridge == bridge_) {
    segment.tunnel = found->index;
    if (found->mtu == network_.mtu) return Status::Ok();
    return kernel.links.Change(found->index, {.mtu = network_.mtu});
  }
  SWARM_RETURN_IF_ERROR(kernel.links.Remove(name));
  const links::NewLink link{
      .name = name, .mtu = network_.mtu, .bridge = bridge_, .up = true, .space = &kernel.inside};
  // Encrypted tunnels use no UDP checksum: it covers the addresses, and a NAT cannot correct it
  // inside ESP.
  const bool checksums = !network_.encrypted;
  Status status = kernel.host_links.AddTunnel(link, tunnel, checksums);
  constexpr std::chrono::milliseconds kWait{10};
  while (status.code() == Code::kAlreadyExists && kernel.tunnel_retry_time > kWait) {
    poll(nullptr, 0, static_cast<int>(kWait.count()));
    kernel.tunnel_retry_time -= kWait;
    status = kernel.host_links.AddTunnel(link, tunnel, checksums);
  }
  if (status.code() == Code::kAlreadyExists) {
    return {Code::kAlreadyExists,
            "network " + network_.name + ": this machine has a tunnel with id " +
                std::to_string(tunnel.id) + " and port " + std::to_string(tunnel.port) +
                " already; a Docker Engine or another swarmd of the same cluster runs here"};
  }
  SWARM_RETURN_IF_ERROR(status);
  SWARM_ASSIGN_OR_RETURN(const links::Link made, kernel.links.Find(name));
  segment.tunnel = made.index;
  return Status::Ok();
}

Status SwitchNetwork::Remove(SwitchKernel& kernel, std::string_view id) {
  const std::string name = BridgeName(id);
  const auto bridge = kernel.links.Find(name);
  if (!bridge.ok()) return Status::Ok();
  SWARM_ASSIGN_OR_RETURN(const std::vector<links::Link> all, kernel.links.List());
  for (const links::Link& link : all) {
    if (link.bridge == bridge->index && link.kind == "vxlan") {
      SWARM_RETURN_IF_ERROR(kernel.links.Remove(link.name));
    }
  }
  return kernel.links.Remove(name);
}

const SwitchNetwork::Segment* SwitchNetwork::SegmentOf(std::uint32_t address) const {
  const auto found = std::find_if(segments_.begin(), segments_.end(), [&](const Segment& segment) {
    return segment.subnet.Contains(address);
  });
  return found == segments_.end() ? nullptr : &*found;
}

}  // namespace swarm::network_overlay
