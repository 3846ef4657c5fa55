// Keeps the packets of tasks and of the switch (the network namespace that carries the tasks'
// traffic, see switch.h) small enough for the path between the nodes.
//
// The kernel tells a sender that a packet is too large for a tunnel, but the packet is lost, and
// the message does not always get through the translations of a published port. So the MTU is set
// on routes. Interfaces keep their network's MTU, because other nodes may send larger packets.
#include <algorithm>
#include <charconv>
#include <string>

#include "kernel_switch.h"
#include "links/route_mtu.h"
#include "packet_sizes.h"
#include "switch_names.h"

namespace swarm::network_overlay {
namespace {

// The path MTU is stored in the alias of this interface, so that the next run of swarmd knows it at
// once.
constexpr const char* kPathMtuInterface = "lo";

// Returns the MTU to set on a route, or 0 if the interface's own MTU is small enough.
int RouteMtu(int fitting, int of_interface) { return fitting < of_interface ? fitting : 0; }

}  // namespace

// The largest packet on the network that reaches all nodes.
int KernelSwitch::FittingMtu(const OverlayNetwork& network, int path_mtu) const {
  const int fits = MtuInTunnel(path_mtu - (guard_.encrypts_all ? kUdpAroundEsp : 0),
                               Encrypts(network), tunnel_address_.ipv6());
  return std::min(std::max(fits, kSmallestMtu), network.mtu);
}

int KernelSwitch::PathMtu() const {
  if (!open()) return 0;
  const auto link = kernel_->links.Find(kPathMtuInterface);
  int bytes = 0;
  if (link.ok()) {
    std::from_chars(link->alias.data(), link->alias.data() + link->alias.size(), bytes);
  }
  return bytes;
}

Status KernelSwitch::SetPathMtu(int bytes) {
  if (!open()) return NotOpen();
  SWARM_ASSIGN_OR_RETURN(const links::Link link, kernel_->links.Find(kPathMtuInterface));
  SWARM_RETURN_IF_ERROR(kernel_->links.Change(link.index, {.alias = std::to_string(bytes)}));
  for (const auto& [id, task] : tasks_) SetTaskRouteMtu(task, true);
  return SetIngressRouteMtu();
}

Status KernelSwitch::SetIngressRouteMtu() {
  const int path_mtu = PathMtu();
  for (const auto& [id, known] : networks_) {
    const OverlayNetwork& network = known.network();
    if (path_mtu == 0 || !network.ingress) continue;
    const int mtu = RouteMtu(FittingMtu(network, path_mtu), network.mtu);
    SWARM_RETURN_IF_ERROR(
        kernel_->inside.Inside([&] { return links::SetRouteMtu(BridgeName(network.id), mtu); }));
  }
  return Status::Ok();
}

void KernelSwitch::SetTaskRouteMtu(const PluggedTask& task, bool also_lift) {
  const int path_mtu = PathMtu();
  if (path_mtu == 0 || !task.space) return;
  const auto limit = [&](std::size_t interface, int mtu) {
    if (mtu == 0 && !also_lift) return;
    const std::string& name = task.interface_names[interface];
    WarnIfFailed(task.space->Inside([&] { return links::SetRouteMtu(name, mtu); }),
                 "A task may send packets that are too large for the path between the nodes",
                 task.id);
  };
  int at_gateway = std::max(path_mtu, kSmallestMtu);
  for (const auto& [id, known] : networks_) {
    // Answers at published ports leave through the gateway, and may then take a tunnel.
    if (known.network().ingress && task.ingress) at_gateway = FittingMtu(known.network(), path_mtu);
  }
  for (std::size_t i = 0; i < task.networks.size(); ++i) {
    const auto known = networks_.find(task.networks[i]);
    if (known == networks_.end()) continue;
    const OverlayNetwork& network = known->second.network();
    const int fitting = FittingMtu(network, path_mtu);
    limit(i, RouteMtu(i == task.way_out ? std::min(fitting, at_gateway) : fitting, network.mtu));
  }
  if (task.way_out == task.networks.size()) limit(task.way_out, RouteMtu(at_gateway, kEthernetMtu));
}

}  // namespace swarm::network_overlay
