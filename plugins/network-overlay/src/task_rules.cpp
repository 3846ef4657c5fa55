#include "balancing.h"
#include "rules_text.h"

namespace swarm::network_overlay {
namespace {

constexpr const char* kTaskTable = "swarm";

// Packets that belong to no connection would reach a program under the wrong address, and its
// answer would end the connection.
constexpr std::string_view kConnections = R"(
  chain arriving {
    type filter hook prerouting priority mangle
    iifname != "lo" ip daddr 127.0.0.0/8 drop
    meta l4proto tcp ct state invalid drop
    jump timeouts
  }
  chain leaving {
    type filter hook output priority mangle
    jump timeouts
  }
)";

// While rules change, a packet may get a number that no task has any more. So it chooses again.
//
// A packet that still has a virtual IP as its destination found no task. Programs that have a
// network of their own within the task come through `for_others` and `refuse_others`. What comes
// from the virtual IP's own network was balanced by an engine, with the network's option `dsr`.
constexpr std::string_view kVirtualIps = R"(
  set virtual_ips {
    type ipv4_addr
  }
  map choices {
    type ipv4_addr : verdict
  }
  map tasks {
    type ipv4_addr . mark : ipv4_addr
  }
  chain timeouts {
    meta l4proto tcp ip daddr @virtual_ips ct timeout set "chosen" return
    meta l4proto tcp ct timeout set "closed"
  }
  chain translate {
    dnat to ip daddr . meta mark map @tasks
  }
  chain choose {
    icmp type echo-request ip daddr @virtual_ips redirect
    meta l4proto { tcp, udp, sctp } ip daddr vmap @choices
    meta l4proto { tcp, udp, sctp } ip daddr vmap @choices
  }
  chain for_others {
    type nat hook prerouting priority dstnat
    ip daddr @virtual_ips fib daddr . iif oif exists redirect
    fib daddr type != local jump choose
  }
  chain refuse {
    meta l4proto tcp reject with tcp reset
    reject with icmp port-unreachable
  }
  chain refuse_own {
    type filter hook output priority filter
    ip daddr @virtual_ips goto refuse
  }
  chain refuse_others {
    type filter hook forward priority filter
    ip daddr @virtual_ips goto refuse
  }
  chain from_loopback {
    type nat hook postrouting priority srcnat
    oifname != "lo" ip saddr 127.0.0.0/8 masquerade
  }
)";

void AddVirtualIp(const VirtualIp& virtual_ip, Elements& elements) {
  const bool ipv6 = IsIpv6(virtual_ip.address);
  const auto address = ValidAddress(virtual_ip.address, ipv6);
  if (!address) return;
  std::size_t count = 0;
  for (const std::string& task : virtual_ip.tasks) {
    const auto valid = ValidAddress(task, ipv6);
    if (valid) elements.Add("tasks", *address + " . " + std::to_string(count++), *valid);
  }
  elements.AddChoice("choices", *address, count);
  elements.Add("virtual_ips", *address);
}

std::string TaskTable(const std::vector<VirtualIp>& virtual_ips, std::string_view name_server,
                      bool ipv6) {
  std::string own = "  chain for_own {\n    type nat hook output priority -100\n";
  if (const auto server = ValidAddress(name_server, ipv6)) {
    own +=
        "    ip daddr 127.0.0.11 meta l4proto { tcp, udp } th dport 53 dnat to " + *server + "\n";
  }
  own += "    jump choose\n  }\n";
  Elements elements;
  std::set<std::string> seen;
  for (const VirtualIp& virtual_ip : virtual_ips) {
    if (IsIpv6(virtual_ip.address) != ipv6) continue;
    if (seen.insert(virtual_ip.address).second) AddVirtualIp(virtual_ip, elements);
  }
  // A kernel may lack IPv6.
  if (ipv6 && seen.empty()) return "";
  return NewTable({kTaskTable, ipv6},
                  std::string(kTimeouts).append(kConnections).append(kVirtualIps).append(own),
                  elements);
}

}  // namespace

std::string TaskRules(const std::vector<VirtualIp>& virtual_ips, std::string_view name_server) {
  return TaskTable(virtual_ips, name_server, false) + TaskTable(virtual_ips, name_server, true);
}

std::string ReplaceVirtualIp(const VirtualIp& before, const VirtualIp& after) {
  Elements old;
  Elements now;
  AddVirtualIp(before, old);
  AddVirtualIp(after, now);
  return now.ChangesFrom(old, {kTaskTable, IsIpv6(before.address) || IsIpv6(after.address)});
}

std::vector<KernelSetting> TaskSettings(std::string_view gateway_interface) {
  // Lets answers of the name server reach programs that asked from 127.0.0.1.
  return {{"net/ipv4/conf/" + ValidName(gateway_interface) + "/route_localnet", "1"}};
}

}  // namespace swarm::network_overlay
