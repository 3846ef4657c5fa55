#include <algorithm>
#include <set>

#include "addresses.h"
#include "kernel_options.h"
#include "kernel_switch.h"
#include "links/connections.h"
#include "links/nft.h"
#include "switch_names.h"

namespace swarm::network_overlay {
namespace {

// Returns the MACs in the nftables map `held`, which has an entry for each ingress address of a
// local task (see HoldAddress). Call it in the switch's namespace.
std::set<std::string> HeldMacs() {
  constexpr std::size_t kMacLength = 17;
  constexpr std::string_view kAfterKey = " : 02:";
  const std::string text = links::RunNft("list map bridge gateway held").output;
  std::set<std::string> out;
  for (auto at = text.find(kAfterKey, kMacLength); at != text.npos;
       at = text.find(kAfterKey, at + 1)) {
    out.insert(text.substr(at - kMacLength, kMacLength));
  }
  return out;
}

}  // namespace

Status KernelSwitch::NotOpen() const {
  return {Code::kFailedPrecondition, "the node's switch for overlay networks is not open"};
}

void KernelSwitch::WarnIfFailed(const Status& status, std::string_view message,
                                std::string_view object) const {
  if (status.ok()) return;
  log_.Warn(message, {{"object", std::string(object)}, {"error", status.message()}});
}

Status KernelSwitch::SetNetwork(const OverlayNetwork& network) {
  if (!open()) return NotOpen();
  const bool tunnels = !options_.tunnel_address.empty();
  // Behind NAT the routes normally choose the source address, but an IPsec policy needs a fixed
  // source.
  const bool any_source = local_address_ != tunnel_address_ && !Encrypts(network);
  const auto source =
      any_source ? base::IpAddress::Unspecified(local_address_.ipv6()) : local_address_;
  if (tunnels) {
    for (const Subnet& subnet : network.subnets) {
      if (subnet.tunnel_id <= kLastTunnelId) guard_.tunnel_ids.insert(subnet.tunnel_id);
    }
    SWARM_RETURN_IF_ERROR(GuardTunnels());
  }
  SWARM_ASSIGN_OR_RETURN(SwitchNetwork made, SwitchNetwork::Make(*kernel_, network, tunnels, source,
                                                                 options_.tunnel_port));
  if (Encrypts(network) && tunnels) {
    if (const Status status = Encrypt(network); !status.ok()) {
      WarnIfFailed(SwitchNetwork::Remove(*kernel_, network.id), "Cannot remove a network",
                   network.id);
      return status.WithContext("network " + network.name + " is encrypted");
    }
  }
  const bool routed = made.segments().size() > 1;
  networks_.insert_or_assign(network.id, std::move(made));
  if (!routed) return Status::Ok();
  const std::string bridge = "\"" + BridgeName(network.id) + "\"";
  return RulesInSwitch("add element ip gateway routed { " + bridge + " . " + bridge + " }\n");
}

void KernelSwitch::RemoveNetwork(std::string_view id) {
  if (!open()) return;
  if (const auto found = networks_.find(id); found != networks_.end()) networks_.erase(found);
  WarnIfFailed(SwitchNetwork::Remove(*kernel_, id), "Cannot remove a network", id);
  if (!encryption_) return;
  WarnIfFailed(encryption_->RemoveNetwork(id), "Cannot remove a network", id);
  WarnIfFailed(RulesOnHost(encryption_->Rules(guard_.encrypts_all)), "Cannot remove a network", id);
}

std::vector<std::string> KernelSwitch::Networks() const {
  std::vector<std::string> out;
  if (!open()) return out;
  const auto all = kernel_->links.List();
  if (!all.ok()) return out;
  for (const links::Link& link : *all) {
    if (link.name.starts_with(kBridge)) out.push_back(link.alias.substr(0, link.alias.find(' ')));
  }
  return out;
}

Status KernelSwitch::SetPeer(std::string_view network, const RemotePeer& peer) {
  if (!open()) return NotOpen();
  const auto found = networks_.find(network);
  if (found == networks_.end()) return UnknownNetworkError(network);
  AdmitMember(peer.node);
  if (const auto node = base::IpAddress::Parse(peer.node);
      node && encryption_ && Encrypts(found->second.network())) {
    SWARM_RETURN_IF_ERROR(encryption_->AddNode(found->first, *node));
  }
  return found->second.SetPeer(kernel_->links, peer);
}

void KernelSwitch::RemovePeer(std::string_view network, const RemotePeer& peer) {
  const auto found = networks_.find(network);
  if (!open() || found == networks_.end()) return;
  WarnIfFailed(found->second.RemovePeer(kernel_->links, peer), "Cannot remove a peer",
               peer.address);
}

Result<int> KernelSwitch::Repair(std::string_view network, const std::vector<RemotePeer>& peers) {
  if (!open()) return NotOpen();
  const auto found = networks_.find(network);
  if (found == networks_.end()) return UnknownNetworkError(network);
  if (encryption_ && Encrypts(found->second.network())) {
    std::set<base::IpAddress> nodes;
    for (const RemotePeer& peer : peers) {
      if (const auto node = base::IpAddress::Parse(peer.node)) nodes.insert(*node);
    }
    SWARM_RETURN_IF_ERROR(encryption_->SetNodes(found->first, std::move(nodes)));
  }
  return found->second.Repair(kernel_->links, peers);
}

// Other nodes send to the MAC derived from the task's address, but the bridge has only its own MAC.
// So a rule rewrites the destination MAC.
Status KernelSwitch::HoldAddress(std::string_view network, std::string_view address) {
  if (!open()) return NotOpen();
  const auto found = networks_.find(network);
  if (found == networks_.end()) return UnknownNetworkError(network);
  const auto parsed = links::ParsePrefix(address);
  if (!parsed || !found->second.SegmentOf(parsed->address)) {
    return {Code::kInvalidArgument, "network " + found->second.network().name +
                                        " has no subnet with " + std::string(address)};
  }
  SWARM_RETURN_IF_ERROR(kernel_->links.AddAddress(found->second.bridge(), {parsed->address}));
  // Without bridge tables, this node still reaches the task at its address on the gateway.
  if (!KernelFeatures().bridge_tables) return Status::Ok();
  SWARM_ASSIGN_OR_RETURN(const links::Link bridge, kernel_->links.Find(BridgeName(network)));
  const std::string mac = links::MacOf(parsed->address);
  const std::string add = "add element bridge gateway held { " + mac + " : " + bridge.mac + " }\n";
  if (RulesInSwitch(add).ok()) return Status::Ok();
  const std::string table =
      "table bridge gateway {\n"
      "  map held { type ether_addr : ether_addr; }\n"
      "  chain prerouting { type filter hook prerouting priority dstnat; policy accept; }\n"
      "}\n"
      "flush chain bridge gateway prerouting\n"
      "add rule bridge gateway prerouting ether daddr set ether daddr map @held meta pkttype set "
      "host\n";
  if (RulesInSwitch(table + add).ok()) return Status::Ok();
  // The element exists with an earlier MAC of the bridge, so replace it.
  return RulesInSwitch(table + "delete element bridge gateway held { " + mac + " }\n" + add);
}

void KernelSwitch::DropAddresses(std::string_view network,
                                 const std::vector<std::string>& addresses) {
  if (!open() || addresses.empty()) return;
  // If the network or an address is gone already, its entries have gone with it.
  const auto bridge = kernel_->links.Find(BridgeName(network));
  if (!bridge.ok()) return;
  std::vector<std::string> commands;
  std::string script;
  for (const std::string& address : addresses) {
    const auto parsed = links::ParsePrefix(address);
    if (!parsed) continue;
    WarnIfFailed(kernel_->links.RemoveAddress(bridge->index, {parsed->address}),
                 "Cannot remove an address", address);
    script += commands.emplace_back("delete element bridge gateway held { " +
                                    links::MacOf(parsed->address) + " }\n");
  }
  if (!KernelFeatures().bridge_tables || RulesInSwitch(script).ok()) return;
  // The script fails if one address was never held, so run the commands one by one.
  for (const std::string& command : commands) static_cast<void>(RulesInSwitch(command));
}

Result<bool> KernelSwitch::HoldOnly(std::string_view network,
                                    const std::vector<std::string>& addresses) {
  if (!open()) return NotOpen();
  SWARM_ASSIGN_OR_RETURN(const links::Link bridge, kernel_->links.Find(BridgeName(network)));
  SWARM_ASSIGN_OR_RETURN(const auto actual, kernel_->links.Addresses(bridge.index));
  std::set<std::string> on_bridge;
  for (const links::Prefix& one : actual) {
    if (one.bits == 32) on_bridge.insert(links::AddressText(one.address));
  }
  std::set<std::string> in_map;
  SWARM_RETURN_IF_ERROR(InSwitch([&] { in_map = HeldMacs(); }));
  bool differed = false;
  for (const std::string& address : std::set(addresses.begin(), addresses.end())) {
    const bool mapped = in_map.erase(MacOf(address)) == 1 || !KernelFeatures().bridge_tables;
    if (on_bridge.erase(WithoutPrefix(address)) == 1 && mapped) continue;
    differed = true;
    SWARM_RETURN_IF_ERROR(HoldAddress(network, address));
  }
  for (const std::string& address : on_bridge) {
    SWARM_RETURN_IF_ERROR(kernel_->links.RemoveAddress(bridge.index, *links::ParsePrefix(address)));
  }
  std::string script;
  for (const std::string& mac : in_map)
    script += "delete element bridge gateway held { " + mac + " }\n";
  if (!script.empty()) SWARM_RETURN_IF_ERROR(RulesInSwitch(script));
  return differed || !on_bridge.empty() || !in_map.empty();
}

Status KernelSwitch::SetReturnRoutes(const std::vector<ReturnRoute>& routes, bool ipv6) {
  if (!open()) return NotOpen();
  SWARM_ASSIGN_OR_RETURN(std::vector<links::MarkRule> left, kernel_->links.MarkRules());
  std::erase_if(left, [ipv6](const links::MarkRule& rule) { return rule.ipv6 != ipv6; });
  for (const ReturnRoute& route : routes) {
    const auto gateway = base::IpAddress::Parse(route.gateway);
    if (!gateway) return {Code::kInvalidArgument, route.gateway + " is not an IP address"};
    SWARM_RETURN_IF_ERROR(kernel_->links.SetRoute(
        {{base::IpAddress::Unspecified(ipv6), 0}, *gateway, 0, route.table}));
    const links::MarkRule rule{route.mark, route.table, ipv6};
    if (std::erase(left, rule) == 0) SWARM_RETURN_IF_ERROR(kernel_->links.AddMarkRule(rule));
  }
  // A routing table without its rule is never consulted, so its routes can stay.
  for (const links::MarkRule& rule : left) {
    SWARM_RETURN_IF_ERROR(kernel_->links.RemoveMarkRule(rule));
  }
  return SetIngressRouteMtu();
}

Status KernelSwitch::UnknownNetworkError(std::string_view network) const {
  return {Code::kFailedPrecondition,
          "network " + std::string(network) + " is not set up on this node"};
}

Status KernelSwitch::RulesInSwitch(const std::string& script) {
  return open() ? ApplyRules(kernel_->inside, script) : NotOpen();
}

Status KernelSwitch::RulesOnHost(const std::string& script) {
  return open() ? ApplyRules(kernel_->host, script) : NotOpen();
}

Result<const PluggedTask*> KernelSwitch::FindConnected(std::string_view task_id) const {
  const auto found = tasks_.find(task_id);
  if (found != tasks_.end() && found->second.space) return &found->second;
  return Status(Code::kFailedPrecondition,
                "task " + std::string(task_id) +
                    " is not connected, or was connected only by an earlier run of swarmd");
}

Status KernelSwitch::RulesInTask(std::string_view task_id, const std::string& script) {
  SWARM_ASSIGN_OR_RETURN(const PluggedTask* task, FindConnected(task_id));
  return ApplyRules(*task->space, script);
}

Status KernelSwitch::ChangeInTask(std::string_view task_id, const links::ElementChanges& changes) {
  SWARM_ASSIGN_OR_RETURN(const PluggedTask* task, FindConnected(task_id));
  if (task->nftables) return task->nftables->Apply(changes);
  return {Code::kFailedPrecondition, "task " + std::string(task_id) + " is on no overlay network"};
}

Status KernelSwitch::InSwitch(Function<void()> fn) {
  if (!open()) return NotOpen();
  return kernel_->inside.Inside([&] {
    fn();
    return Status::Ok();
  });
}

void KernelSwitch::ForgetConnections(const std::vector<std::string>& addresses,
                                     links::Connections which) {
  if (!open() || addresses.empty()) return;
  const auto forget = [&](const links::NetworkNamespace& space, const auto& some) {
    WarnIfFailed(space.Inside([&] { return links::ForgetConnections(some, which).status(); }),
                 "Cannot close the connections of an address", some.front());
  };
  std::vector<std::string> with_twins = addresses;
  for (const std::string& address : addresses) with_twins.push_back(Twin(OwnIpv6Subnet(), address));
  forget(kernel_->inside, with_twins);
  for (const auto& [id, task] : tasks_) {
    // Skip tasks that never called a virtual IP. Each flush scans the connections of all
    // namespaces, and only connections through virtual IPs can move to another task.
    if (!task.nftables || !HasCalledVirtualIps(*task.nftables)) continue;
    // The task can only have reached addresses on its own networks.
    std::vector<std::string> reached;
    for (const std::string& address : addresses) {
      const auto parsed = links::ParsePrefix(address);
      for (const std::string& network : task.networks) {
        const auto found = networks_.find(network);
        if (parsed && found != networks_.end() && found->second.SegmentOf(parsed->address)) {
          reached.push_back(address);
          const auto& ipv6_subnet = found->second.network().ipv6_subnet;
          if (ipv6_subnet) reached.push_back(Twin(*ipv6_subnet, address));
          break;
        }
      }
    }
    if (!reached.empty()) forget(*task.space, reached);
  }
}

}  // namespace swarm::network_overlay
