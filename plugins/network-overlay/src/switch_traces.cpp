#include "switch_traces.h"

#include <algorithm>
#include <cstdlib>
#include <set>

#include "host_firewall.h"
#include "ip_forwarding.h"
#include "links/nft.h"
#include "links/security.h"

namespace swarm::network_overlay {
namespace {

constexpr std::size_t kPrefixSize = 5;  // the length of "swarm"
constexpr std::size_t kNameSize = 13;

void TurnOffForwardingUnlessNeeded(const std::string& leaving) {
  const auto tables = links::Ruleset().Tables();
  if (!tables) return;
  std::vector<std::string> others = SwitchesWithTables(*tables);
  std::erase(others, leaving);
  if (!others.empty()) return;
  for (const bool ipv6 : {false, true}) {
    if (ReadForwarding(ipv6) == IpForwarding::kForTasks) WriteForwarding(ipv6, IpForwarding::kOff);
  }
}

}  // namespace

bool IsSwitchName(const std::string& name) {
  return name.size() == kNameSize && name.starts_with("swarm") &&
         std::all_of(name.begin() + kPrefixSize, name.end(),
                     [](char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'); });
}

std::uint32_t SecurityGroup(const std::string& name) {
  return static_cast<std::uint32_t>(
      std::strtoul(name.c_str() + std::min(name.size(), kPrefixSize), nullptr, 16));
}

std::vector<links::FilterTable> TablesOnHost() {
  return links::Ruleset().Tables().value_or(std::vector<links::FilterTable>());
}

std::vector<std::string> SwitchesWithTables(const std::vector<links::FilterTable>& tables) {
  std::set<std::string> names;
  for (const links::FilterTable& table : tables) {
    if (std::string name = table.name.substr(0, kNameSize); IsSwitchName(name)) names.insert(name);
  }
  return {names.begin(), names.end()};
}

std::string RemovalOfTables(const std::vector<links::FilterTable>& tables,
                            const std::string& name) {
  std::string script;
  for (const links::FilterTable& table : tables) {
    if (table.name == name || table.name.starts_with(name + "_")) {
      script += "delete table " + table.family + " " + table.name + "\n";
    }
  }
  return script;
}

void RemoveTraces(const std::string& name) {
  // Remove the tables last. While they exist, the next switch finishes an interrupted removal.
  HostFirewall().Close(name);
  // Turn forwarding off before the tables that restrict it go. Check again afterwards, in case two
  // switches are removed at the same time.
  TurnOffForwardingUnlessNeeded(name);
  const std::string removal = RemovalOfTables(TablesOnHost(), name);
  if (!removal.empty()) links::RunNft(removal);
  TurnOffForwardingUnlessNeeded(name);
  if (const auto security = links::Security::Open(SecurityGroup(name))) security->RemoveAll();
}

}  // namespace swarm::network_overlay
