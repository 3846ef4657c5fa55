// One overlay network in a switch: a bridge, and a tunnel for each subnet. The kernel holds the
// state. This object keeps only what it needs to find that state.
#pragma once

#include <string>
#include <vector>

#include "links/prefix.h"
#include "swarm/status.h"
#include "switch.h"
#include "switch_kernel.h"

namespace swarm::network_overlay {

inline constexpr std::uint32_t kLastTunnelId = (1U << 24) - 1;

class SwitchNetwork {
 public:
  // Creates the missing parts of the network, and replaces the parts that differ. `local` is the
  // tunnels' source address. If it is the unspecified address of its family, the kernel chooses.
  // Without tunnels, only local tasks reach each other.
  static Result<SwitchNetwork> Make(SwitchKernel& kernel, const OverlayNetwork& network,
                                    bool tunnels, const base::IpAddress& local, std::uint16_t port);
  // Also removes a network that an earlier run has left.
  static Status Remove(SwitchKernel& kernel, std::string_view id);

  const OverlayNetwork& network() const { return network_; }
  int bridge() const { return bridge_; }
  // One subnet of the network. SegmentOf returns null if no subnet has the address.
  struct Segment {
    links::Prefix subnet;
    std::uint32_t gateway = 0;
    int tunnel = 0;  // the tunnel's link index, or 0 if there is none
  };
  const Segment* SegmentOf(std::uint32_t address) const;
  const std::vector<Segment>& segments() const { return segments_; }

  // See Switch.
  Status SetPeer(links::Links& links, const RemotePeer& peer) const;
  Status RemovePeer(links::Links& links, const RemotePeer& peer) const;
  Result<int> Repair(links::Links& links, const std::vector<RemotePeer>& peers) const;

 private:
  SwitchNetwork(OverlayNetwork network, std::vector<Segment> segments)
      : network_(std::move(network)), segments_(std::move(segments)) {}

  // The kernel entries for one peer.
  struct Entry {
    int tunnel = 0;                            // 0 if this node has no tunnel
    std::vector<links::Neighbour> neighbours;  // for the peer's IPv4 and IPv6 addresses
    links::Forwarding forwarding;
  };
  Result<Entry> Read(const RemotePeer& peer) const;
  Status MakeBridge(SwitchKernel& kernel);
  Status SetAddresses(links::Links& links) const;
  Status SetIpv6Address(SwitchKernel& kernel) const;
  Status MakeTunnel(SwitchKernel& kernel, const links::Tunnel& tunnel, Segment& segment) const;

  OverlayNetwork network_;
  std::vector<Segment> segments_;
  int bridge_ = 0;
  bool over_ipv6_ = false;  // whether the tunnels use IPv6
};

}  // namespace swarm::network_overlay
