// The nftables rules that choose a task for each connection to a published port. They run in the
// switch, the network namespace that carries the tasks' traffic (switch.h). The uplink is the veth
// pair between the switch and the host.
#include "balancing.h"
#include "rules_text.h"

namespace swarm::network_overlay {
namespace {

// A connection's mark says where replies go. It is either the ingress address of the node that
// passed the connection on, or kByUplink. With kByUplink, replies leave through the uplink, and the
// task sees this node as the client. The value is large, because small marks number a service's
// tasks while one of them is chosen.
constexpr std::uint32_t kByUplink = 0xffffffff;
// Marks the first packet of a client that another node has passed on, if the client's address is
// also in a network of this node. The other node cannot know that, so this node masquerades the
// client's address.
constexpr std::uint32_t kHiddenClient = 0xfffffffd;

// The chain `arriving`: if the route back to a client does not lead through the uplink, the
// client's address is also in a network of this node, so tasks could not answer it. Such clients
// are masqueraded, and so is the host's end of the uplink, to which other nodes have no route.
// Networks do not reach each other through the switch, but the subnets of one network do. The
// untracked packets are IPv6 neighbour discovery.
//
// The chain `errors`: the ICMP error that a reply is too large for the tunnel has to reach the
// task, and must not follow the reply's mark.
constexpr std::string_view kSwitchTable = R"(
  map nodes {
    type ether_addr : mark
  }
  map choices {
    type inet_proto . inet_service : verdict
  }
  map tasks {
    type inet_proto . inet_service . mark : ipv4_addr . inet_service
  }
  set on_engines {
    type inet_proto . inet_service . mark
  }
  map arrivals {
    type ipv4_addr . inet_proto . inet_service : ipv4_addr . inet_service
  }
  chain arriving {
    type filter hook prerouting priority mangle
    ct state untracked accept
    meta l4proto tcp ct state invalid drop
    meta l4proto tcp ip daddr $switch_end ct timeout set "chosen"
    meta l4proto tcp ip daddr != $switch_end ct timeout set "closed"
    iifname "gateway" ip saddr != $gateway_subnet drop
    ct direction reply meta mark set ct mark
    ct state established,related accept
    iifgroup $gateways accept
    ip daddr $switch_end ip saddr $host_end ct mark set $by_uplink
    ip daddr $switch_end fib saddr . iif oif missing ct mark set $by_uplink
    ip daddr $ingress_subnet ip saddr != $ingress_subnet ct mark set ether saddr map @nodes
    ip daddr $ingress_subnet ct mark != 0 fib saddr oifname != "uplink" meta mark set $hidden_client
    fib daddr type local accept
    fib daddr . iif oif exists accept
    drop
  }
  chain translate {
    meta l4proto . th dport . meta mark @on_engines ct mark set $by_uplink
    meta l4proto { tcp, udp, sctp } dnat ip to meta l4proto . th dport . meta mark map @tasks
  }
  chain new_connections {
    type nat hook prerouting priority dstnat
    iifgroup $gateways return
    meta l4proto { tcp, udp, sctp } dnat ip to ip daddr . meta l4proto . th dport map @arrivals
    jump choose
  }
  chain refuse {
    meta mark set ct mark
    meta l4proto tcp reject with tcp reset
    reject with icmp port-unreachable
  }
  chain own {
    type filter hook input priority filter
    ct state established,related,untracked accept
    iifname "lo" accept
    iifgroup $gateways accept
    icmp type echo-request accept
    goto refuse
  }
  chain errors {
    type route hook output priority mangle
    ct state related ct direction original meta mark set 0
  }
  chain forward {
    type filter hook forward priority filter
    tcp flags syn tcp option maxseg size set rt mtu
    ct state established,related accept
    ct status dnat accept
    iifgroup $gateways rt nexthop != $host_end goto refuse
    iifgroup != $gateways ip daddr $ingress_subnet goto refuse
  }
  chain leaving {
    type nat hook postrouting priority srcnat
    ct mark $by_uplink ip daddr $ingress_subnet snat to $ingress_address
    ct mark $by_uplink masquerade
    meta mark $hidden_client masquerade
    rt nexthop $host_end snat to $switch_end
  }
)";

// The rules for connections from this node's domain proxy. All tasks, local or remote, see the
// proxy at this node's ingress address, because applications list the proxies that they trust. For
// sticky sessions, the source address 240.76.x.y selects the task whose ingress address ends in x.y
// (see host_rules.cpp).
constexpr std::string_view kDomainPorts = R"(
  set internal {
    type inet_service
  }
  map preferred {
    type ipv4_addr . inet_service : ipv4_addr . inet_service
  }
  chain from_proxy {
    type nat hook prerouting priority dstnat - 1
    ip daddr $switch_end ip saddr 240.76.0.0/16 ct mark set $by_uplink dnat ip to ip saddr . tcp dport map @preferred
  }
  chain as_this_node {
    type nat hook postrouting priority srcnat - 1
    ct mark $by_uplink meta l4proto tcp ct original proto-dst @internal snat to $ingress_address
  }
)";

// Adds the addresses of a service's tasks, with their target ports.
void AddTasks(const Uplink& uplink, const PublishedService& service, Elements& elements) {
  if (service.published == 0) return;
  const std::string published = std::to_string(service.NumberInSwitch());
  const std::string port = std::string(ProtocolName(service.protocol)) + " . " + published;
  const bool on_ingress = !service.on_this_node_only && OnIngress(uplink);
  const bool for_domain = service.internal && on_ingress && !uplink.ipv6;
  if (for_domain) elements.Add("internal", published);
  std::set<std::string> preferred;
  std::size_t count = 0;
  for (const PublishedTask& task : service.tasks) {
    const auto ingress = ValidAddress(task.ingress_address, uplink.ipv6);
    const std::string choice = port + " . " + std::to_string(count);
    const auto add = [&](const std::string& destination) {
      elements.Add("tasks", choice, destination);
      if (!for_domain || !ingress) return;
      const std::string source =
          "240.76" + ingress->substr(ingress->find('.', ingress->find('.') + 1));
      if (preferred.insert(source).second)
        elements.Add("preferred", std::string(source).append(" . ").append(published), destination);
    };
    if (!task.gateway_address.empty()) {
      const auto gateway = ValidAddress(task.gateway_address, uplink.ipv6);
      if (!gateway || task.target == 0) continue;
      const std::string here = *gateway + " . " + std::to_string(task.target);
      // Accept connections from other nodes even if the task is no longer ready, because those
      // nodes may not know that yet.
      if (on_ingress && ingress) elements.Add("arrivals", *ingress + " . " + port, here);
      if (!task.ready) continue;
      add(here);
    } else {
      if (!on_ingress || !ingress || !task.ready) continue;
      add(*ingress + " . " + published);
      if (!task.on_swarmd) elements.Add("on_engines", choice);
    }
    ++count;
  }
  if (count > 0) elements.Add("choices", port, "jump " + DrawingChain(count));
}

void AddNodes(const Uplink& uplink, Elements& elements) {
  for (const std::string& node : uplink.ingress_nodes) {
    const auto address = base::IpAddress::Parse(node);
    if (!address) continue;
    elements.Add("nodes", links::MacOf(address->number()), std::to_string(address->number()));
  }
}

}  // namespace

std::string SwitchRules(const Uplink& uplink, const std::vector<PublishedService>& services) {
  Elements elements;
  AddNodes(uplink, elements);
  std::set<std::pair<Protocol, std::uint16_t>> seen;
  for (const PublishedService& service : services) {
    if (seen.emplace(service.protocol, service.NumberInSwitch()).second)
      AddTasks(uplink, service, elements);
  }
  const std::string choosing = ChoosingChains("ip daddr $switch_end", "meta l4proto . th dport");
  return UplinkDefinitions(uplink) + Definition("by_uplink", std::to_string(kByUplink)) +
         Definition("hidden_client", std::to_string(kHiddenClient)) +
         Definition("gateways", std::to_string(kGatewayGroup)) +
         NewTable(TableOf(uplink),
                  std::string(kTimeouts)
                      .append(kSwitchTable)
                      .append(choosing)
                      .append(uplink.ipv6 ? "" : kDomainPorts),
                  elements);
}

std::string ReplaceInSwitch(const Uplink& uplink, const PublishedService& before,
                            const PublishedService& after) {
  Elements old;
  Elements now;
  AddTasks(uplink, before, old);
  AddTasks(uplink, after, now);
  return now.ChangesFrom(old, TableOf(uplink));
}

std::string ReplaceNodes(const Uplink& before, const Uplink& after) {
  Elements old;
  Elements now;
  AddNodes(before, old);
  AddNodes(after, now);
  return now.ChangesFrom(old, TableOf(after));
}

std::vector<ReturnRoute> ReturnRoutes(const Uplink& uplink) {
  std::vector<ReturnRoute> routes;
  if (ValidAddress(uplink.host_end, uplink.ipv6))
    routes.push_back({.mark = kByUplink, .table = 1, .gateway = uplink.host_end});
  for (const std::string& node : uplink.ingress_nodes) {
    if (const auto address = base::IpAddress::Parse(node))
      routes.push_back({.mark = address->number(), .table = address->number(), .gateway = node});
  }
  return routes;
}

std::vector<KernelSetting> SwitchSettings() {
  return {
      {"net/ipv4/ip_forward", "1"},
      // Resets and ICMP errors inherit the refused packet's mark, and so take its return route.
      {"net/ipv4/fwmark_reflect", "1"},
      // Accept any source address, because a client that came through another node may have any
      // address.
      {"net/ipv4/conf/all/accept_local", "1"},
      {"net/ipv4/conf/all/rp_filter", "0"},
      {"net/ipv4/conf/default/rp_filter", "0"},
      {"net/ipv4/conf/all/send_redirects", "0"},
      {"net/ipv4/conf/default/send_redirects", "0"},
  };
}

}  // namespace swarm::network_overlay
