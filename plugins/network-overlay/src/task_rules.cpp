#include <netinet/in.h>

#include "attachment/connection_delays.h"
#include "balancing.h"
#include "engine_resolver.h"
#include "rules_text.h"

namespace swarm::network_overlay {
namespace {

constexpr const char* kTaskTable = "swarm";

// Drops TCP packets that belong to no connection. Such a packet would reach a program under the
// wrong address, and the program's reply would reset the connection.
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

// Without a health check, a task gets connections before its program listens. Their first packet is
// dropped, so clients retry after a second, and then find the program or another task.
constexpr std::string_view kStarting = R"(
  set starting {
    type inet_proto
    flags timeout
  }
  chain not_listening {
    type filter hook input priority filter
    meta l4proto != @starting accept
    iifname "lo" accept
    socket transparent { 0, 1 } accept; tcp flags & (syn | ack) == syn drop
  }
)";

// A packet that still has a virtual IP as its destination found no task. Programs that have their
// own network within the task come through `for_others` and `refuse_others`. `for_others` delivers
// a packet locally if it comes from the virtual IP's own network, because a Docker Engine has then
// already chosen this task (the network's option `dsr`).
//
// `from_callers` replaces a caller's address by its virtual IP. It does so in the called task,
// because the old and the new task of an update could not both send from the virtual IP.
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
  map callers {
    type ipv4_addr : ipv4_addr
  }
  set called {
    type inet_proto
    flags dynamic
  }
  chain timeouts {
    ip daddr @virtual_ips add @called { meta l4proto }
    meta l4proto tcp ip daddr @virtual_ips ct timeout set "chosen" return
    meta l4proto tcp ct timeout set "closed"
  }
  chain translate {
    dnat to ip daddr . meta mark map @tasks
  }
  chain balance {
    icmp type echo-request ip daddr @virtual_ips redirect
    jump choose
  }
  chain for_others {
    type nat hook prerouting priority dstnat
    ip daddr @virtual_ips fib daddr . iif oif exists redirect
    fib daddr type != local jump balance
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
  chain from_callers {
    type nat hook input priority 100
    iifname != "lo" snat to ip saddr map @callers
  }
  chain from_loopback {
    type nat hook postrouting priority srcnat
    oifname != "lo" ip saddr 127.0.0.0/8 masquerade
  }
)";

std::string StartingElement(std::chrono::seconds time) {
  return "tcp timeout " + std::to_string(time.count()) + "s";
}

void AddVirtualIp(const VirtualIp& virtual_ip, Elements& elements) {
  const bool ipv6 = IsIpv6(virtual_ip.address);
  const auto address = ValidAddress(virtual_ip.address, ipv6);
  if (!address) return;
  std::size_t count = 0;
  for (const std::string& task : virtual_ip.tasks) {
    const auto valid = ValidAddress(task, ipv6);
    if (valid) elements.Add("tasks", *address + " . " + std::to_string(count++), *valid);
  }
  if (count > 0) elements.Add("choices", *address, "jump " + DrawingChain(count));
  for (const std::string& caller : virtual_ip.callers) {
    if (const auto valid = ValidAddress(caller, ipv6)) elements.Add("callers", *valid, *address);
  }
  elements.Add("virtual_ips", *address);
}

std::string KeyOf(const base::IpAddress& address) {
  return {address.data(), address.data() + address.size()};
}

// The same as AddVirtualIp, in the kernel's encoding.
links::SetElements ElementsOf(const VirtualIp& virtual_ip) {
  const auto address = base::IpAddress::Parse(virtual_ip.address);
  if (!address) return {};
  const std::string key = KeyOf(*address);
  links::SetElements elements = {{"virtual_ips", key}};
  std::uint32_t count = 0;
  for (const std::string& text : virtual_ip.tasks) {
    const auto task = base::IpAddress::Parse(text);
    if (!task || task->ipv6() != address->ipv6()) continue;
    const std::string slot(reinterpret_cast<const char*>(&count), sizeof count);
    elements.insert({"tasks", key + slot, KeyOf(*task)});
    ++count;
  }
  if (count > 0) elements.insert({"choices", key, "", DrawingChain(count)});
  for (const std::string& text : virtual_ip.callers) {
    const auto caller = base::IpAddress::Parse(text);
    if (caller && caller->ipv6() == address->ipv6())
      elements.insert({"callers", KeyOf(*caller), key});
  }
  return elements;
}

// Returns the chain that redirects TCP connections to the address of the task's hostname (see
// TaskAddresses), or "" if none is needed. The chain runs after any rules with which a program
// forwards ports to its own containers.
std::string ToHostnameChain(const TaskAddresses& addresses, bool ipv6) {
  const auto from = ValidAddress(addresses.at_gateway, ipv6);
  const auto to = ValidAddress(addresses.of_hostname, ipv6);
  if (!from || !to || from == to) return "";
  std::string chain = "  chain to_hostname {\n    type nat hook prerouting priority dstnat + 1\n";
  const auto neighbours = ValidSubnet(addresses.neighbours, ipv6);
  const auto gateway = ValidAddress(addresses.name_server, ipv6);
  if (neighbours && gateway)
    chain += "    ip saddr " + *neighbours + " ip saddr != " + *gateway + " accept\n";
  return chain + "    socket transparent { 0, 1 } accept; meta l4proto tcp ip daddr " + *from +
         " dnat to " + *to + "\n  }\n";
}

std::string TaskTable(const std::vector<VirtualIp>& virtual_ips, const TaskAddresses& addresses,
                      bool starting, bool ipv6) {
  // This chain runs before the rules with which an engine redirects to its own name server.
  std::string own = "  chain for_own {\n    type nat hook output priority -101\n";
  if (const auto server = ValidAddress(addresses.name_server, ipv6)) {
    own += "    meta mark != " + std::to_string(kForwardedQuestionMark) +
           " ip daddr 127.0.0.11 meta l4proto { tcp, udp } th dport 53 dnat to " + *server + ":" +
           std::to_string(addresses.name_server_port) + "\n";
  }
  own += "    jump balance\n  }\n" + ToHostnameChain(addresses, ipv6);
  Elements elements;
  std::set<std::string> seen;
  for (const VirtualIp& virtual_ip : virtual_ips) {
    if (IsIpv6(virtual_ip.address) != ipv6) continue;
    if (seen.insert(virtual_ip.address).second) AddVirtualIp(virtual_ip, elements);
  }
  // Write no IPv6 table unless it is needed, because a kernel may lack IPv6.
  if (ipv6 && seen.empty()) return "";
  if (starting) elements.Add("starting", StartingElement(attachment::kTimeToListen));
  std::string contents(kTimeouts);
  contents.append(kConnections).append(kStarting).append(kVirtualIps).append(own);
  contents += ChoosingChains("meta l4proto { tcp, udp, sctp } ip daddr @virtual_ips", "ip daddr");
  return NewTable({kTaskTable, ipv6}, contents, elements);
}

}  // namespace

std::string TaskRules(const std::vector<VirtualIp>& virtual_ips, const TaskAddresses& addresses,
                      bool starting) {
  return TaskTable(virtual_ips, addresses, starting, false) +
         TaskTable(virtual_ips, addresses, starting, true);
}

std::string DropAtClosedPorts(std::chrono::seconds time) {
  const std::string set = Table{kTaskTable}.ToString() + " starting";
  // Adding an element that exists would not renew its timeout.
  return "flush set " + set + "\nadd element " + set + " { " + StartingElement(time) + " }\n";
}

std::string DropAtOpenPortsToo() {
  // It must precede the rule that accepts packets for open ports.
  return "insert rule " + Table{kTaskTable}.ToString() +
         " not_listening meta l4proto @starting iifname != \"lo\" "
         "tcp flags & (syn | ack) == syn drop\n";
}

std::string RemoveTaskRules(bool ipv6) { return RemoveTable({kTaskTable, ipv6}); }

void ReplaceVirtualIp(const VirtualIp& before, const VirtualIp& after,
                      links::ElementChanges& changes) {
  changes.Replace({kTaskTable, IsIpv6(before.address) || IsIpv6(after.address)}, ElementsOf(before),
                  ElementsOf(after));
}

bool HasCalledVirtualIps(const links::NftSocket& task) {
  for (const bool ipv6 : {false, true}) {
    for (const int protocol : {IPPROTO_TCP, IPPROTO_UDP, IPPROTO_SCTP}) {
      if (task.Contains({kTaskTable, ipv6}, {"called", {static_cast<char>(protocol)}})) return true;
    }
  }
  return false;
}

std::vector<KernelSetting> TaskSettings(std::string_view gateway_interface) {
  // Lets answers of the name server reach programs that asked from 127.0.0.1.
  return {{"net/ipv4/conf/" + ValidName(gateway_interface) + "/route_localnet", "1"}};
}

}  // namespace swarm::network_overlay
