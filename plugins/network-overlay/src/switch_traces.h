// What a switch has on the host besides its uplink: nftables tables that begin with its name, rules
// in the firewall, states of IPsec, and forwarding. Free of the core, for the helper program too.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "links/ruleset.h"

namespace swarm::network_overlay {

// Every switch is called "swarm" and eight hexadecimal digits.
bool IsSwitchName(const std::string& name);
// Those digits as a number, by which its states of IPsec are known.
std::uint32_t SecurityGroup(const std::string& name);

// Those of the calling thread's namespace; none if they cannot be read.
std::vector<links::FilterTable> TablesOnHost();
// Both are pure.
std::vector<std::string> SwitchesWithTables(const std::vector<links::FilterTable>& tables);
std::string RemovalOfTables(const std::vector<links::FilterTable>& tables, const std::string& name);

// Removes all of it from the namespace of the calling thread.
void RemoveTraces(const std::string& name);

}  // namespace swarm::network_overlay
