#include "path_monitor.h"

#include <chrono>
#include <utility>

#include "conditions/node_report.h"
#include "host_routes.h"
#include "packet_sizes.h"
#include "switch_names.h"
#include "syn_probe.h"

namespace swarm::network_overlay {
namespace {

constexpr Duration kBetweenPortChecks = std::chrono::milliseconds(500);

}  // namespace

PathMonitor::PathMonitor(Parts parts, std::unique_ptr<Echoes> echoes)
    : parts_(std::move(parts)),
      reach_(parts_.loop, parts_.clock, {parts_.tunnel_port, parts_.ingress_mtu, parts_.overhead},
             [this] { parts_.describe(conditions::NodeFact::kPathFaults, reach_.Text()); }),
      ports_(parts_.clock, {parts_.address, parts_.node_switch.switch_end(), parts_.gossip_port},
             [this](bool from_switch, const std::string& address, std::uint16_t port) {
               return Send(from_switch, address, port);
             }),
      path_mtu_(parts_.node_switch.PathMtu()) {
  reach_.Use(std::move(echoes), MakeHostRoutes(parts_.tunnel_port));
  parts_.describe(conditions::NodeFact::kPathFaults, "");
  parts_.describe(conditions::NodeFact::kTried, "");
  parts_.describe(conditions::NodeFact::kForwardingProblem, std::nullopt);
  Tick();
}

void PathMonitor::SetPeers(std::vector<ReachPeer> peers) {
  peers_ = std::move(peers);
  reach_.SetPeers(peers_);
  FollowPathMtu();
}

void PathMonitor::SetServices(const std::vector<PublishedService>& services) {
  published_.clear();
  for (const PublishedService& service : services) {
    if (service.protocol == Protocol::kTcp && !service.on_this_node_only && !service.internal) {
      published_.insert(service.published);
    }
  }
}

std::unique_ptr<SynProbe> PathMonitor::Send(bool from_switch, const std::string& address,
                                            std::uint16_t port) {
  if (!from_switch) return SendSyn(address, port);
  std::unique_ptr<SynProbe> probe;
  // Send through the uplink, because the node's address may also lie in a network of the switch.
  const Status sent = parts_.node_switch.InSwitch([&] { probe = SendSyn(address, port, kUplink); });
  return sent.ok() ? std::move(probe) : nullptr;
}

void PathMonitor::Tick() {
  tick_ = parts_.loop.After(kBetweenPortChecks, [this] { Tick(); });
  if (parts_.probe_ports) {
    std::vector<ReachPeer> answering = peers_;
    std::erase_if(answering, [this](const ReachPeer& peer) {
      return peer.lost || reach_.IsSilent(peer.node);
    });
    ports_.Set(answering, published_);
    ports_.Tick();
  }
  reach_.SetOtherFaults(ports_.DeadPorts());
  FollowPathMtu();
  DescribeForwarding();
  DescribeTried();
}

void PathMonitor::FollowPathMtu() {
  const Reach::Sizes sizes = reach_.Measured();
  if (sizes.limit == 0 || sizes.limit == path_mtu_) return;
  // Raise the MTU only once all nodes are measured: after a restart, the node with the smallest MTU
  // may come last.
  if (path_mtu_ != 0 && sizes.limit > path_mtu_ && !sizes.complete) return;
  if (sizes.limit < kEthernetMtu || path_mtu_ != 0) {
    parts_.log.Info(
        "The MTU of tasks is set to the largest packet size that reaches all other nodes",
        {{"mtu", std::to_string(sizes.limit)}});
  }
  path_mtu_ = sizes.limit;
  if (const Status set = parts_.node_switch.SetPathMtu(path_mtu_); !set.ok()) {
    parts_.log.Warn("Large packets at published ports may be lost", {{"error", set.message()}});
  }
}

void PathMonitor::DescribeForwarding() {
  if (ports_.ForwardingFails() == forwarding_fails_) return;
  forwarding_fails_ = !forwarding_fails_;
  if (!forwarding_fails_) {
    parts_.log.Info("This machine forwards the packets of tasks again");
    return parts_.describe(conditions::NodeFact::kForwardingProblem, std::nullopt);
  }
  const std::string text =
      "This machine does not forward the packets of tasks to and from other machines. Find the "
      "chain with `hook forward` that drops them in `nft list ruleset`, and run `nft insert rule "
      "FAMILY TABLE CHAIN iifname " +
      parts_.node_switch.name() + " accept`, and the same with `oifname`.";
  parts_.log.Warn(text);
  parts_.describe(conditions::NodeFact::kForwardingProblem, text);
}

void PathMonitor::DescribeTried() {
  const Reach::Sizes sizes = reach_.Measured();
  if (!sizes.complete || (tried_label_.empty() && !ports_.Complete())) return;
  std::string tried = "tunnels";
  if (sizes.answered != 0) tried += " mtu/" + std::to_string(sizes.answered);
  if (ports_.tried_forwarding()) tried += " forwarding";
  if (ports_.tried_ports()) tried += " ports";
  if (std::exchange(tried_label_, tried) != tried)
    parts_.describe(conditions::NodeFact::kTried, tried_label_);
}

}  // namespace swarm::network_overlay
