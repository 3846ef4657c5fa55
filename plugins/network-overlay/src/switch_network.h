// One overlay network in a switch: a bridge, and a tunnel for each subnet. The kernel holds all
// state but what is needed to find it there.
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
  // Makes what is missing of the network and replaces what differs. `local`: this node's address
  // for tunnels if the host has it, else the unspecified one of its family. Without tunnels, tasks
  // reach only each other.
  static Result<SwitchNetwork> Make(SwitchKernel& kernel, const OverlayNetwork& network,
                                    bool tunnels, const base::IpAddress& local, std::uint16_t port);
  // Also of a network that an earlier run has left.
  static Status Remove(SwitchKernel& kernel, std::string_view id);

  const OverlayNetwork& network() const { return network_; }
  int bridge() const { return bridge_; }
  // The subnet that has the address; null: none.
  struct Segment {
    links::Prefix subnet;
    std::uint32_t gateway = 0;
    int tunnel = 0;  // its link; 0: there is none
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

  // What a peer is to the kernel.
  struct Entry {
    int tunnel = 0;                            // 0: this node has none
    std::vector<links::Neighbour> neighbours;  // its address, and the twin of it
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
  bool over_ipv6_ = false;  // its tunnels
};

}  // namespace swarm::network_overlay
