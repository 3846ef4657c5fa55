// Who may use this node's tunnels, and which of them are encrypted.
#include <utility>

#include "addresses.h"
#include "host_routes.h"
#include "kernel_switch.h"
#include "switch_traces.h"

namespace swarm::network_overlay {

// Admits the tunnels and peers that an earlier run has left in the kernel, so that they keep
// working.
Status KernelSwitch::AdoptTunnels() {
  SWARM_ASSIGN_OR_RETURN(const std::vector<links::Link> all, kernel_->links.List());
  for (const links::Link& link : all) {
    if (link.kind != "vxlan") continue;
    guard_.tunnel_ids.insert(link.tunnel.id);
    SWARM_ASSIGN_OR_RETURN(const auto peers, kernel_->links.Forwardings(link.index));
    for (const links::Forwarding& peer : peers) guard_.members.insert(peer.node);
  }
  return guard_.tunnel_ids.empty() ? RemoveOldEncryption() : Status::Ok();
}

// Removes the IPsec states and policies of an earlier run, which would block tunnels that are no
// longer encrypted.
Status KernelSwitch::RemoveOldEncryption() {
  return kernel_->host.Inside([this] {
    if (const auto security = links::Security::Open(SecurityGroup(name()))) security->RemoveAll();
    return Status::Ok();
  });
}

Status KernelSwitch::GuardTunnels() {
  guard_.name = name();
  guard_.port = options_.tunnel_port;
  guard_.local = local_address_;
  guard_.trusted_sources = options_.trusted_sources;
  guard_.esp_port = holder_->EspPort(local_address_.ipv6());
  SWARM_RETURN_IF_ERROR(kernel_->host.Inside([this] {
    guard_.interface = InterfaceWith(local_address_.ToString());
    return Status::Ok();
  }));
  std::string rules = guard_.Rules();
  if (rules == guard_rules_) return Status::Ok();
  // Forget the known rules first, so that after a failure the next call tries again.
  guard_rules_.clear();
  SWARM_RETURN_IF_ERROR(RulesOnHost(rules));
  guard_rules_ = std::move(rules);
  return Status::Ok();
}

void KernelSwitch::AdmitMember(const std::string& address) {
  const auto member = base::IpAddress::Parse(address);
  if (!member || !guard_.members.insert(*member).second || !open() || guard_.tunnel_ids.empty() ||
      member->ipv6() != guard_.local.ipv6())
    return;
  // Add one element instead of replacing the table: in a large cluster, all members arrive at once.
  const std::string add =
      "add element " + guard_.Table() + " members { " + member->ToString() + " }";
  if (guard_rules_.empty() || !RulesOnHost(add).ok())
    return WarnIfFailed(GuardTunnels(), "Cannot accept the tunnel packets of a node", address);
  guard_rules_ = guard_.Rules();
}

Status KernelSwitch::AdmitOnly(const std::set<std::string>& addresses) {
  guard_.members.clear();
  for (const std::string& address : addresses) {
    if (const auto member = base::IpAddress::Parse(address)) guard_.members.insert(*member);
  }
  return open() ? GuardTunnels() : Status::Ok();
}

// The helper holds the socket for ESP, so that encrypted traffic continues while swarmd restarts.
Status KernelSwitch::StartHelper(const links::NetworkNamespace& space) {
  const bool needs_socket = guard_.encrypts_all && !options_.tunnel_address.empty();
  const bool ipv6 = IsIpv6(options_.tunnel_address);
  if (holder_->running() && needs_socket == (holder_->EspPort(ipv6) != 0)) return Status::Ok();
  const char* family = ipv6 ? "ipv6" : "ipv4";
  return holder_->Start(options_.helper, space, needs_socket ? family : "");
}

Status KernelSwitch::EncryptAll(bool all) {
  guard_.encrypts_all = all;
  if (!open()) return Status::Ok();
  // The rules and the policies each block unencrypted packets, so try both even if one fails.
  if (all) {
    const Status guarded = Maintain();
    SWARM_RETURN_IF_ERROR(OpenEncryption());
    SWARM_RETURN_IF_ERROR(guarded);
  }
  if (!encryption_) {
    SWARM_RETURN_IF_ERROR(RemoveOldEncryption());
  } else {
    // Networks with the option `encrypted` need their marking rules before the IPsec policies for
    // all tunnels are removed.
    if (!all) SWARM_RETURN_IF_ERROR(RulesOnHost(encryption_->Rules(false)));
    SWARM_RETURN_IF_ERROR(encryption_->EncryptAll(all));
    if (all) SWARM_RETURN_IF_ERROR(RulesOnHost(encryption_->Rules(true)));
  }
  if (!all) SWARM_RETURN_IF_ERROR(Maintain());
  return SetPathMtu(PathMtu());
}

Status KernelSwitch::OpenEncryption() {
  if (encryption_ || options_.tunnel_address.empty()) return Status::Ok();
  SWARM_ASSIGN_OR_RETURN(SwitchEncryption made,
                         SwitchEncryption::Make(kernel_->host, name(), local_address_,
                                                tunnel_address_, options_.tunnel_port));
  SWARM_RETURN_IF_ERROR(made.CheckKernelSupport(kernel_->inside));
  if (guard_.encrypts_all) SWARM_RETURN_IF_ERROR(made.EncryptAll(true));
  SWARM_RETURN_IF_ERROR(made.SetKeys(keys_));
  encryption_.emplace(std::move(made));
  return Status::Ok();
}

// Sets up the network's encryption. This installs the nftables rules before any peer is known, so
// no packet leaves the node in the clear.
Status KernelSwitch::Encrypt(const OverlayNetwork& network) {
  SWARM_RETURN_IF_ERROR(OpenEncryption());
  std::set<std::uint32_t> tunnels;
  for (const Subnet& subnet : network.subnets) {
    if (network.encrypted) tunnels.insert(subnet.tunnel_id);
  }
  encryption_->SetNetwork(network.id, std::move(tunnels));
  return RulesOnHost(encryption_->Rules(guard_.encrypts_all));
}

Status KernelSwitch::SetKeys(const std::vector<TunnelKey>& keys) {
  keys_ = keys;
  return encryption_ ? encryption_->SetKeys(keys) : Status::Ok();
}

}  // namespace swarm::network_overlay
