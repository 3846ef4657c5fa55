// Pieces of scripts for `nft -f`. What comes from others gets into a script only through these.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "balancing.h"
#include "endpoint.h"

namespace swarm::network_overlay {

// The text itself; nothing if it is no IPv4 address.
std::optional<std::string> ValidAddress(std::string_view text);
// As a number: 10.0.0.4 is 0x0a000004.
std::optional<std::uint32_t> AddressNumber(std::string_view text);
// "10.0.0.0/24".
std::optional<std::string> ValidSubnet(std::string_view text);
// A name for a table or an interface: other characters become '_'.
std::string ValidName(std::string_view text);

// Whether this node is on the ingress network.
bool OnIngress(const Uplink& uplink);
// Gives the uplink's fields the names that tables use: "$switch_end".
std::string UplinkDefinitions(const Uplink& uplink);

std::string_view ProtocolName(Protocol protocol);

// What changes in a table while its rules stay: the elements of its sets and maps.
//
// nft reads the names of all sets and chains of a table before it changes anything. So services
// have none of their own, or one change would take seconds with thousands of them.
class Elements {
 public:
  // `value` is empty in sets. The first value of a key counts.
  void Add(const std::string& set, std::string key, std::string value = "");
  // Sends the connections of `key` to one of `count` places, as the map `set` has it: to the chain
  // that chooses among so many.
  void AddChoice(const std::string& set, std::string key, std::size_t count);

  // Commands that turn `before` into this.
  std::string ChangesFrom(const Elements& before, const std::string& table) const;

 private:
  std::map<std::pair<std::string, std::string>, std::string> values_;  // by set and key
  std::set<std::size_t> counts_;
};

// Marks a packet with a random number below `count`, for the chain "translate".
std::string ChoosingChain(std::size_t count);

// A new table in place of an older one. `contents`: its sets and chains.
std::string NewTable(const std::string& table, std::string_view contents, const Elements& elements);
// Also if there is none.
std::string RemoveTable(const std::string& table);

}  // namespace swarm::network_overlay
