// The host's nftables rules for published ports. They forward connections to the switch, the
// network namespace that carries the tasks' traffic (switch.h).
#include <algorithm>

#include "balancing.h"
#include "base/strings.h"
#include "mesh/ports.h"
#include "rules_text.h"

namespace swarm::network_overlay {
namespace {

// The chain `arriving` drops three kinds of packets. (1) Packets from other machines straight to
// the switch, because the switch ignores a port's address restriction. (2) Packets from tasks to
// programs that listen on 127.0.0.1. (3) Packets that belong to no connection, because the host
// would refuse them and so reset the connection.
//
// The chain `own` refuses UDP packets that no local program receives. If the kernel refused them
// instead, it would track their senders, and keep refusing them after their port is published. The
// chain comes after IPVS, which needs no listening program.
//
// The set `internal` has the ports at which this node's domain proxy (HAProxy) reaches tasks. Only
// the chain `from_host` matches these ports, so no packet from outside reaches them. If such a port
// has no task, connections must reach neither a published port nor a local program with the same
// port number. The first rule of `own` refuses them.
constexpr std::string_view kHostTable = R"(
  set internal {
    type inet_proto . inet_service
  }
  set ports {
    type inet_proto . inet_service
  }
  set everywhere {
    type inet_proto . inet_service
  }
  set at_address {
    type ipv4_addr . inet_proto . inet_service
  }
  map renumbered {
    type ipv4_addr . inet_proto . inet_service : ipv4_addr . inet_service
  }
  chain arriving {
    type filter hook prerouting priority mangle
    iifname != { "lo", $uplink } ip daddr { $host_end, $switch_end } drop
    iifname $uplink ip daddr 127.0.0.0/8 drop
    ct state invalid meta l4proto . th dport @ports drop
  }
  chain own {
    type filter hook input priority 200
    ip daddr $mesh_subnet tcp dport $mesh_ports reject with tcp reset
    meta l4proto != udp accept
    ct state != new accept
    fib daddr type != local accept
    socket transparent { 0, 1 } accept; reject with icmp port-unreachable
  }
  chain to_switch {
    ip saddr $stays_here return
    meta l4proto tcp ct timeout set "closed"
    meta l4proto { tcp, udp, sctp } dnat ip to ip daddr . meta l4proto . th dport map @renumbered
    dnat to $switch_end
  }
  chain choose {
    meta l4proto . th dport @everywhere fib daddr type local goto to_switch
    ip daddr . meta l4proto . th dport @at_address goto to_switch
  }
  chain from_others {
    type nat hook prerouting priority dstnat
    jump choose
  }
  chain from_host {
    type nat hook output priority -100
    ip daddr $mesh_subnet meta l4proto . th dport @internal goto to_switch
    ip daddr $mesh_subnet tcp dport $mesh_ports accept
    jump choose
  }
  chain leaving {
    type nat hook postrouting priority srcnat
    oifname $uplink ip saddr { 127.0.0.0/8, $switch_end } snat to $host_end
    oifname != $uplink ip saddr $switch_end masquerade
  }
)";

// For sticky sessions, the domain proxy must reach one particular task. It connects to 127.76.x.y,
// where x.y are the last two bytes of that task's ingress address. The chain `to_switch` replaces
// that destination, so this rule passes x.y to the switch in the source address 240.76.x.y, which
// no network uses.
constexpr std::string_view kPreferredTask = R"(
  chain preferred_task {
    type nat hook postrouting priority srcnat - 1
    oifname $uplink ip saddr 127.0.0.0/8 ct original ip daddr 127.76.0.0/16 snat to ct original ip daddr & 0.0.255.255 | 240.76.0.0
  }
)";

void AddPort(const Uplink& uplink, const PublishedService& service, Elements& elements) {
  if (service.published == 0) return;
  const std::string port =
      std::string(ProtocolName(service.protocol)) + " . " + std::to_string(service.published);
  elements.Add("ports", port);
  if (service.internal) return elements.Add("internal", port);
  if (service.address.empty()) elements.Add("everywhere", port);
  const std::vector<std::string> texts = base::Split(service.address, ',');
  if (!std::ranges::all_of(
          texts, [](const auto& text) { return base::IpAddress::Parse(text).has_value(); }))
    return;
  for (const std::string& text : texts) {
    const auto address = ValidAddress(text, uplink.ipv6);
    if (!address) continue;
    elements.Add("at_address", *address + " . " + port);
    const auto switch_end = ValidAddress(uplink.switch_end, uplink.ipv6);
    if (service.renumbered != 0 && switch_end) {
      elements.Add("renumbered", *address + " . " + port,
                   *switch_end + " . " + std::to_string(service.renumbered));
    }
  }
}

}  // namespace

std::string HostRules(const Uplink& uplink, const std::vector<PublishedService>& services) {
  Elements elements;
  std::set<std::pair<Protocol, std::uint16_t>> seen;
  for (const PublishedService& service : services) {
    if (seen.emplace(service.protocol, service.NumberInSwitch()).second)
      AddPort(uplink, service, elements);
  }
  // The kernel does not forward packets from these addresses. Ipv6Relay serves them.
  const std::string stays_here = uplink.ipv6 ? "{ ::1, fe80::/10 }" : "0.0.0.0";
  const std::string mesh =
      "define mesh_subnet = " + std::string(uplink.ipv6 ? "::" : mesh::kMeshSubnet) +
      "\ndefine mesh_ports = " + std::to_string(mesh::kFirstMeshPort) + "-" +
      std::to_string(mesh::kLastMeshPort) + "\n";
  return UplinkDefinitions(uplink) + "define stays_here = " + stays_here + "\n" + mesh +
         NewTable(
             TableOf(uplink),
             std::string(kTimeouts).append(kHostTable).append(uplink.ipv6 ? "" : kPreferredTask),
             elements);
}

std::string ReplaceOnHost(const Uplink& uplink, const PublishedService& before,
                          const PublishedService& after) {
  Elements old;
  Elements now;
  AddPort(uplink, before, old);
  AddPort(uplink, after, now);
  return now.ChangesFrom(old, TableOf(uplink));
}

std::vector<KernelSetting> HostSettings(const Uplink& uplink) {
  const std::string interface = "net/ipv4/conf/" + ValidName(uplink.name) + "/";
  return {
      {"net/ipv4/ip_forward", "1"},
      // Replies to connections from 127.0.0.1 arrive at this interface.
      {interface + "route_localnet", "1"},
      // Send no redirects when tasks that call their own host's port are routed back the way they
      // came.
      {interface + "send_redirects", "0"},
  };
}

}  // namespace swarm::network_overlay
