// What a switch has on the host besides its uplink: nftables tables that begin with its name, rules
// among Docker's, states of IPsec, and forwarding. Free of the core, for the helper program too.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace swarm::network_overlay {

// Every switch is called "swarm" and eight hexadecimal digits.
bool IsSwitchName(const std::string& name);
// Those digits as a number, by which its states of IPsec are known.
std::uint32_t SecurityGroup(const std::string& name);

// Pure, from what `nft list tables` and `nft -a list table` print.
std::vector<std::string> SwitchesWithTables(const std::string& tables);
std::string RemovalOfTables(const std::string& tables, const std::string& name);
// Of those among Docker's, which has a chain DOCKER-USER for others.
std::string RemovalOfRules(const std::string& table, const std::string& name);

// Prints what RemovalOfRules reads.
inline constexpr const char* kFilterTable = "list table ip filter";

// Removes all of it from the namespace of the calling thread.
void RemoveTraces(const std::string& name);

}  // namespace swarm::network_overlay
