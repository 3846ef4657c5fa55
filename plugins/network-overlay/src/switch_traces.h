// What the switch (the network namespace that carries the tasks' traffic, see switch.h) leaves on
// the host besides its veth pair: nftables tables that begin with its name, firewall rules, IPsec
// states, and forwarding. Does not use the core, so the helper can use it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "links/ruleset.h"

namespace swarm::network_overlay {

// Every switch is called "swarm" and eight hexadecimal digits.
bool IsSwitchName(const std::string& name);
// Returns the name's digits as a number, which identifies the switch's IPsec states.
std::uint32_t SecurityGroup(const std::string& name);

// Returns the tables of the calling thread's namespace, or none if they cannot be read.
std::vector<links::FilterTable> TablesOnHost();
// These two are pure functions. They return the names of the switches that own any of `tables`, and
// an nft script that deletes the tables of the switch `name`.
std::vector<std::string> SwitchesWithTables(const std::vector<links::FilterTable>& tables);
std::string RemovalOfTables(const std::vector<links::FilterTable>& tables, const std::string& name);

// Removes all traces of the switch from the namespace of the calling thread.
void RemoveTraces(const std::string& name);

}  // namespace swarm::network_overlay
