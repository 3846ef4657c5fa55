#include "switch_traces.h"

#include <algorithm>
#include <cstdlib>
#include <set>
#include <sstream>

#include "ip_forwarding.h"
#include "links/nft.h"
#include "links/security.h"

namespace swarm::network_overlay {
namespace {

constexpr std::size_t kPrefixSize = 5;  // "swarm"
constexpr std::size_t kNameSize = 13;

// "table ip swarm1a2b3c4d_uplink # handle 7": family and name.
template <class Use>
void ForEachTable(const std::string& tables, Use use) {
  std::istringstream lines(tables);
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    std::string table;
    std::string family;
    std::string name;
    if (words >> table >> family >> name && table == "table") use(family, name);
  }
}

void TurnOffForwardingUnlessNeeded(const std::string& leaving) {
  const links::NftResult tables = links::RunNft("list tables");
  std::vector<std::string> others = SwitchesWithTables(tables.output);
  std::erase(others, leaving);
  if (!tables.ok || !others.empty()) return;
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

std::vector<std::string> SwitchesWithTables(const std::string& tables) {
  std::set<std::string> names;
  ForEachTable(tables, [&](const std::string&, const std::string& table) {
    if (std::string name = table.substr(0, kNameSize); IsSwitchName(name)) names.insert(name);
  });
  return {names.begin(), names.end()};
}

std::string RemovalOfTables(const std::string& tables, const std::string& name) {
  std::string script;
  ForEachTable(tables, [&](const std::string& family, const std::string& table) {
    if (table == name || table.starts_with(name + "_")) {
      script += "delete table " + family + " " + table + "\n";
    }
  });
  return script;
}

std::string RemovalOfRules(const std::string& table, const std::string& name) {
  const std::string kHandle = "# handle ";
  std::string script;
  if (table.find("chain DOCKER-USER ") == std::string::npos) return script;
  std::string chain;
  std::istringstream lines(table);
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    std::string first;
    words >> first;
    if (first == "chain") words >> chain;
    const std::size_t handle = line.rfind(kHandle);
    if (handle == std::string::npos || line.find('"' + name + '"') == std::string::npos) continue;
    script +=
        "delete rule ip filter " + chain + " handle " + line.substr(handle + kHandle.size()) + "\n";
  }
  return script;
}

void RemoveTraces(const std::string& name) {
  const auto remove = [](const std::string& script) {
    if (!script.empty()) links::RunNft(script);
  };
  // Before the tables go, which restrict it. And again, for two switches that go at the same time.
  TurnOffForwardingUnlessNeeded(name);
  remove(RemovalOfTables(links::RunNft("list tables").output, name));
  TurnOffForwardingUnlessNeeded(name);
  remove(RemovalOfRules(links::RunNft(kFilterTable).output, name));
  if (const auto security = links::Security::Open(SecurityGroup(name))) security->RemoveAll();
}

}  // namespace swarm::network_overlay
