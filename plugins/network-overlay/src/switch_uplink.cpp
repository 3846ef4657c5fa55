#include "switch_uplink.h"

#include <algorithm>
#include <sstream>

#include "addresses.h"
#include "attachment/trusted_tasks.h"
#include "balancing.h"
#include "links/nft.h"
#include "rules_text.h"
#include "switch_names.h"
#include "switch_traces.h"

namespace swarm::network_overlay {
namespace {

using links::ParsePrefix;
using links::Prefix;

constexpr int kUplinks = 64;                        // each uses two addresses of a block of four
constexpr std::uint32_t kFirstUplink = 0xa9fe3f00;  // 169.254.63.0

// The mark of packets that tasks send out of the node. ReturnRoutes uses other marks.
constexpr links::MarkRule kOutbound{.mark = 0xfffffffe, .table = 2};

// Writes a kernel setting. Succeeds also if the kernel lacks the setting, which is then not needed.
Status SetIfThere(const std::string& path, const std::string& value) {
  const Status status = links::WriteSetting(path, value);
  return status.code() == Code::kNotFound ? Status::Ok() : status;
}

Status SetSwitchSettings() {
  for (const KernelSetting& setting : SwitchSettings()) {
    SWARM_RETURN_IF_ERROR(links::WriteSetting(setting.file, setting.value));
  }
  SWARM_RETURN_IF_ERROR(SetIfThere("net/ipv6/conf/default/disable_ipv6", "1"));
  for (const std::string protocol : {"iptables", "ip6tables", "arptables"}) {
    SWARM_RETURN_IF_ERROR(SetIfThere("net/bridge/bridge-nf-call-" + protocol, "0"));
  }
  return Status::Ok();
}

// Returns the ends of the uplink if it exists and is complete.
std::optional<UplinkEnds> ExistingUplink(SwitchKernel& kernel, const std::string& name) {
  const auto outer = kernel.host_links.Find(name);
  const auto inner = kernel.links.Find(kUplink);
  if (!outer.ok() || !inner.ok() || outer->peer != inner->index || inner->peer != outer->index) {
    return std::nullopt;
  }
  const auto host = kernel.host_links.Addresses(outer->index);
  const auto inside = kernel.links.Addresses(inner->index);
  if (!host.ok() || !inside.ok() || host->size() != 1 || inside->size() != 1) return std::nullopt;
  return UplinkEnds{host->front().address, inside->front().address};
}

// Takes two addresses that nothing on this host uses. Adding the route to the switch's end claims
// them: if several switches try at the same time, the kernel lets only one succeed.
Result<UplinkEnds> TakeAddresses(links::Links& host, int link, const std::string& name) {
  SWARM_ASSIGN_OR_RETURN(const std::vector<Prefix> used, host.Addresses());
  const auto start = static_cast<std::uint32_t>(HashOf(name) % kUplinks);
  for (std::uint32_t i = 0; i < kUplinks; ++i) {
    const Prefix block{kFirstUplink + (start + i) % kUplinks * 4, 30};
    if (std::any_of(used.begin(), used.end(),
                    [&](const Prefix& other) { return block.Contains(other.address); })) {
      continue;
    }
    const UplinkEnds ends{block.address + 1, block.address + 2};
    SWARM_RETURN_IF_ERROR(host.AddAddress(link, {ends.host}));
    const Status status = host.AddRoute({{ends.inside}, 0, link});
    if (status.ok()) return ends;
    SWARM_RETURN_IF_ERROR(host.RemoveAddress(link, {ends.host}));
    if (status.code() != Code::kAlreadyExists) return status;
  }
  return Status(Code::kResourceExhausted,
                "all addresses of 169.254.63.0/24 are in use on this host");
}

std::string HostRulesFor(const std::string& name, const UplinkEnds& ends) {
  const std::string table = "table ip " + name + "_uplink";
  // The chain `guard` drops packets for 127.0.0.0/8, which the host's end would otherwise accept:
  // it has route_localnet, for the replies of published ports. The chain `sizes` clamps the TCP
  // MSS, because the path beyond the host may have a smaller MTU than the uplink.
  return table + " {\n}\ndelete " + table + "\n" + table +
         " {\n"
         "  chain guard {\n"
         "    type filter hook prerouting priority raw; policy accept;\n"
         "    iifname \"" +
         name +
         "\" ip daddr 127.0.0.0/8 drop\n"
         "  }\n"
         "  chain sizes {\n"
         "    type filter hook forward priority mangle; policy accept;\n"
         "    iifname \"" +
         name +
         "\" tcp flags syn tcp option maxseg size set rt mtu\n"
         "    oifname \"" +
         name +
         "\" tcp flags syn tcp option maxseg size set rt mtu\n"
         "  }\n"
         "  chain postrouting {\n"
         "    type nat hook postrouting priority srcnat; policy accept;\n"
         "    ip saddr { " +
         links::AddressText(ends.inside) + ", " + attachment::kTrustedTaskAddress +
         " } masquerade\n"
         "  }\n"
         "}\n";
}

// The script flushes the table instead of deleting it, so the sets of a running switch keep their
// elements. A task in the set `inside` reaches nothing beyond the gateway. The set `routed` has the
// bridges of networks with several subnets, between which the switch forwards.
//
// `prerouting` raises a TTL of 1, so that the switch does not count as a hop. EC2's metadata
// service answers with a hop limit that just reaches a container behind the host.
//
// `to_machine`: as under Docker, the gateway address of a task's network leads to the machine.
//
// `output`: while the name server is down, as during a restart, tasks are not told that nobody
// listens, so they retry.
constexpr std::string_view kGatewayTable = R"(
add table ip gateway
flush table ip gateway
table ip gateway {
  set inside { type ipv4_addr; }
  set routed { type ifname . ifname; }
  chain prerouting {
    type filter hook prerouting priority mangle + 1
    ip ttl 1 iifname "uplink" ip ttl set 2
  }
  chain to_machine {
    type nat hook prerouting priority dstnat
    iifgroup != $gateways return
    iifname "gateway" return
    fib daddr . iif type != local return
    meta l4proto { tcp, udp } th dport $name_server_port dnat to $name_server:53
    dnat to $host_end
  }
  chain outbound {
    type filter hook prerouting priority dstnat + 1
    iifgroup $gateways ct direction original ip daddr != { $tasks, $switch_end } meta mark set $outbound
  }
  chain forward {
    type filter hook forward priority filter; policy drop;
    iifname "gateway" ip saddr != $tasks drop
    iifname "gateway" ip saddr @inside ct state new reject with icmp type net-prohibited
    ct state established,related accept
    ct status dnat accept
    iifgroup $gateways oifname "uplink" accept
    iifname . oifname @routed accept
  }
  chain postrouting {
    type nat hook postrouting priority srcnat
    oifname "uplink" meta mark $outbound masquerade
  }
  chain output {
    type filter hook output priority filter
    oifgroup $gateways icmp type destination-unreachable @th,240,16 53 drop
  }
}
)";

std::string SwitchRulesFor(const Prefix& gateway, const UplinkEnds& ends) {
  return Definition("tasks", gateway.Subnet().ToString()) +
         Definition("name_server", links::AddressText(gateway.address)) +
         Definition("name_server_port", std::to_string(kNameServerPortOnNetworks)) +
         Definition("host_end", links::AddressText(ends.host)) +
         Definition("switch_end", links::AddressText(ends.inside)) +
         Definition("gateways", std::to_string(kGatewayGroup)) +
         Definition("outbound", std::to_string(kOutbound.mark)) + std::string(kGatewayTable);
}

// Routes all outbound packets of tasks to the host, and accepts replies from any address. The
// switch's ordinary routes would not do: they cover the subnets of all its networks, and the LAN
// may use the same subnets. A task's packets for its own networks are not affected, because they do
// not go through the gateway.
Status RouteOutbound(SwitchKernel& kernel, const UplinkEnds& ends) {
  SWARM_RETURN_IF_ERROR(kernel.inside.Inside([] {
    return links::WriteSetting(std::string("net/ipv4/conf/") + kUplink + "/accept_local", "1");
  }));
  SWARM_RETURN_IF_ERROR(kernel.links.SetRoute({{0, 0}, ends.host, 0, kOutbound.table}));
  return kernel.links.AddMarkRuleBeforeLocal(kOutbound);
}

}  // namespace

Status ApplyRules(const links::NetworkNamespace& space, const std::string& script) {
  return space.Inside([&] {
    const links::NftResult result = links::RunNft(script);
    if (result.ok) return Status::Ok();
    // The first line of nft's output says what is wrong, and the second quotes the script.
    std::istringstream lines(result.output);
    std::string what;
    std::string place;
    std::getline(lines, what);
    std::getline(lines, place);
    return Status(Code::kFailedPrecondition, "the kernel rejected nftables rules: " + what + ": " +
                                                 place +
                                                 "; `swarmd check` lists missing kernel options");
  });
}

Status EnableIpv6(const std::string& interface) {
  const std::string folder = "net/ipv6/conf/" + interface + "/";
  // Make addresses usable at once, and accept no routes from router advertisements.
  for (const char* setting : {"accept_dad", "accept_ra", "disable_ipv6"}) {
    SWARM_RETURN_IF_ERROR(links::WriteSetting(folder + setting, "0"));
  }
  return Status::Ok();
}

Status PrepareSwitch(SwitchKernel& kernel, const Prefix& gateway) {
  SWARM_RETURN_IF_ERROR(kernel.inside.Inside(&SetSwitchSettings));
  SWARM_ASSIGN_OR_RETURN(const links::Link loopback, kernel.links.Find("lo"));
  SWARM_RETURN_IF_ERROR(kernel.links.Change(loopback.index, {.up = true}));
  auto bridge = kernel.links.Find(kGateway);
  if (!bridge.ok()) {
    SWARM_RETURN_IF_ERROR(kernel.links.AddBridge(
        {.name = kGateway, .mac = links::MacOf(gateway.address), .up = true}));
    bridge = kernel.links.Find(kGateway);
    if (!bridge.ok()) return bridge.status();
  }
  SWARM_RETURN_IF_ERROR(kernel.links.Change(bridge->index, {.group = kGatewayGroup}));
  return kernel.links.AddAddress(bridge->index, gateway);
}

Result<UplinkEnds> ConnectUplink(SwitchKernel& kernel, const std::string& name) {
  if (const auto ends = ExistingUplink(kernel, name)) return *ends;
  SWARM_RETURN_IF_ERROR(kernel.host_links.Remove(name));
  SWARM_RETURN_IF_ERROR(kernel.links.Remove(kUplink));
  // udev replaces a MAC that the kernel has chosen, and the switch would go on using the old one.
  // So set the MAC explicitly.
  const std::string mac = links::MacOf(static_cast<std::uint32_t>(HashOf(name)));
  SWARM_RETURN_IF_ERROR(kernel.host_links.AddPair({.name = name, .mac = mac, .up = true},
                                                  {.name = kUplink, .space = &kernel.inside}));
  SWARM_ASSIGN_OR_RETURN(const links::Link outer, kernel.host_links.Find(name));
  SWARM_ASSIGN_OR_RETURN(const links::Link inner, kernel.links.Find(kUplink));
  SWARM_ASSIGN_OR_RETURN(const UplinkEnds ends,
                         TakeAddresses(kernel.host_links, outer.index, name));
  SWARM_RETURN_IF_ERROR(kernel.links.Change(inner.index, {.up = true}));
  SWARM_RETURN_IF_ERROR(kernel.links.AddAddress(inner.index, {ends.inside}));
  SWARM_RETURN_IF_ERROR(kernel.links.SetRoute({{ends.host}, 0, inner.index}));
  SWARM_RETURN_IF_ERROR(kernel.links.SetRoute({{0, 0}, ends.host, inner.index}));
  NoticeCarrier(kernel.host_links, name);
  NoticeCarrier(kernel.links, kUplink);
  Uplink uplink;
  uplink.name = name;
  SWARM_RETURN_IF_ERROR(kernel.host.Inside([&] {
    for (const KernelSetting& setting : HostSettings(uplink)) {
      // TurnOnForwarding handles and logs this setting.
      if (setting.file == kForwarding) continue;
      SWARM_RETURN_IF_ERROR(links::WriteSetting(setting.file, setting.value));
    }
    return Status::Ok();
  }));
  return ends;
}

Status RepairUplink(SwitchKernel& kernel, const std::string& name, const UplinkEnds& ends,
                    bool ipv6) {
  links::Links& host = kernel.host_links;
  SWARM_ASSIGN_OR_RETURN(const links::Link outer, host.Find(name));
  if (!outer.up) SWARM_RETURN_IF_ERROR(host.Change(outer.index, {.up = true}));
  SWARM_RETURN_IF_ERROR(host.AddAddress(outer.index, {ends.host}));
  const Status routed = host.AddRoute({{ends.inside}, 0, outer.index});
  if (routed.code() != Code::kAlreadyExists) SWARM_RETURN_IF_ERROR(routed);
  // Route the source address of trusted tasks into the switch. Replies to that address then never
  // leave the machine, so no other machine can connect from it.
  const auto trusted = ParsePrefix(std::string(attachment::kTrustedTaskAddress) + "/32");
  const Status trusted_routed =
      trusted ? host.AddRoute({*trusted, ends.inside, outer.index}) : Status::Ok();
  if (trusted_routed.code() != Code::kAlreadyExists) SWARM_RETURN_IF_ERROR(trusted_routed);
  return ipv6 ? host.AddAddress(outer.index, OwnTwin({ends.host, 30})) : Status::Ok();
}

Status ConnectIpv6(SwitchKernel& kernel, const std::string& name, const UplinkEnds& ends,
                   const Prefix& gateway) {
  const auto add = [](links::Links& links, const std::string& interface, const Prefix& address) {
    SWARM_RETURN_IF_ERROR(EnableIpv6(interface));
    SWARM_ASSIGN_OR_RETURN(const links::Link link, links.Find(interface));
    return links.AddAddress(link.index, OwnTwin(address));
  };
  SWARM_RETURN_IF_ERROR(
      kernel.host.Inside([&] { return add(kernel.host_links, name, {ends.host, 30}); }));
  return kernel.inside.Inside([&] {
    SWARM_RETURN_IF_ERROR(EnableIpv6("lo"));
    SWARM_RETURN_IF_ERROR(add(kernel.links, kUplink, {ends.inside, 30}));
    SWARM_RETURN_IF_ERROR(add(kernel.links, kGateway, gateway));
    SWARM_RETURN_IF_ERROR(kernel.links.SetRoute(
        {{base::IpAddress::Unspecified(true), 0}, OwnTwin({ends.host}).address}));
    SWARM_RETURN_IF_ERROR(links::WriteSetting("net/ipv6/fwmark_reflect", "1"));
    return links::WriteSetting(kIpv6Forwarding, "1");
  });
}

Status MakeUplinkRules(SwitchKernel& kernel, const std::string& name, const UplinkEnds& ends,
                       const Prefix& gateway) {
  SWARM_RETURN_IF_ERROR(RouteOutbound(kernel, ends));
  SWARM_RETURN_IF_ERROR(ApplyRules(kernel.inside, SwitchRulesFor(gateway, ends)));
  return ApplyRules(kernel.host, HostRulesFor(name, ends));
}

}  // namespace swarm::network_overlay
