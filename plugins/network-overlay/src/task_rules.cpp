#include "balancing.h"
#include "rules_text.h"

namespace swarm::network_overlay {
namespace {

constexpr const char* kTaskTable = "swarm";

// Packets that belong to no connection would reach a program under the wrong address, and its
// answer would end the connection. Closed connections are forgotten soon, because the kernel can
// remember only so many.
constexpr std::string_view kConnections = R"(
  ct timeout closed {
    protocol tcp
    policy = { time_wait : 5, close : 2 }
  }
  chain arriving {
    type filter hook prerouting priority mangle
    iifname != "lo" ip daddr 127.0.0.0/8 drop
    meta l4proto tcp ct state invalid drop
    meta l4proto tcp ct timeout set "closed"
  }
  chain leaving {
    type filter hook output priority mangle
    meta l4proto tcp ct timeout set "closed"
  }
)";

// While rules change, a packet may get a number that no task has any more. So it chooses again.
//
// A packet that still has a virtual IP as its destination found no task. Programs that have a
// network of their own within the task come through `for_others` and `refuse_others`.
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
  const auto address = ValidAddress(virtual_ip.address);
  if (!address) return;
  std::size_t count = 0;
  for (const std::string& task : virtual_ip.tasks) {
    const auto valid = ValidAddress(task);
    if (valid) elements.Add("tasks", *address + " . " + std::to_string(count++), *valid);
  }
  elements.AddChoice("choices", *address, count);
  elements.Add("virtual_ips", *address);
}

}  // namespace

std::string TaskRules(const std::vector<VirtualIp>& virtual_ips, std::string_view name_server) {
  std::string own = "  chain for_own {\n    type nat hook output priority -100\n";
  if (const auto server = ValidAddress(name_server)) {
    own +=
        "    ip daddr 127.0.0.11 meta l4proto { tcp, udp } th dport 53 dnat to " + *server + "\n";
  }
  own += "    jump choose\n  }\n";
  Elements elements;
  std::set<std::string> seen;
  for (const VirtualIp& virtual_ip : virtual_ips) {
    if (seen.insert(virtual_ip.address).second) AddVirtualIp(virtual_ip, elements);
  }
  return NewTable(kTaskTable, std::string(kConnections) + std::string(kVirtualIps) + own, elements);
}

std::string ReplaceVirtualIp(const VirtualIp& before, const VirtualIp& after) {
  Elements old;
  Elements now;
  AddVirtualIp(before, old);
  AddVirtualIp(after, now);
  return now.ChangesFrom(old, kTaskTable);
}

std::vector<KernelSetting> TaskSettings(std::string_view gateway_interface) {
  // Lets answers of the name server reach programs that asked from 127.0.0.1.
  return {{"net/ipv4/conf/" + ValidName(gateway_interface) + "/route_localnet", "1"}};
}

}  // namespace swarm::network_overlay
