// Pieces of scripts for `nft -f`. Untrusted text enters a script only through these functions.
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

#include "addresses.h"
#include "balancing.h"
#include "endpoint.h"

namespace swarm::network_overlay {

// Returns nothing if the text is not an address of that family.
std::optional<std::string> ValidAddress(std::string_view text, bool ipv6);
// The same for a subnet such as "10.0.0.0/24".
std::optional<std::string> ValidSubnet(std::string_view text, bool ipv6);
// Returns a valid table or interface name. All but letters, digits, '-' and '_' become '_'.
std::string ValidName(std::string_view text);

// Each family of addresses has tables of its own.
struct Table {
  std::string name;
  bool ipv6 = false;

  std::string ToString() const { return (ipv6 ? "ip6 " : "ip ") + name; }
};
Table TableOf(const Uplink& uplink);

// Connection tracking timeouts for the tables that choose tasks. The kernel can track only a
// limited number of connections, so a connection that was reset expires after two seconds.
//
// A half-closed connection must stay tracked, or the task's late answer would not reach the client.
// Such a connection is in CLOSE_WAIT, which therefore lasts an hour instead of the usual minute.
// With more than an hour, too many connections that are never fully closed would pile up. If the
// client retransmits its FIN, the kernel moves the half-closed connection to TIME_WAIT, so the
// timeout of that state must not be shortened.
//
// With the timeout policy `chosen`, the entry of an unanswered SYN expires before the client
// retries, which it does after a second. So the client gets another task if a node has just died.
// Set only one of the policies for a connection: kernels differ in which policy wins.
inline constexpr std::string_view kTimeouts = R"(
  ct timeout closed { protocol tcp; policy = { close_wait : 3600, close : 2 }; }
  ct timeout chosen { protocol tcp; policy = { syn_sent : 1, close_wait : 3600, close : 2 }; }
)";

// Whether this node is on the ingress network.
bool OnIngress(const Uplink& uplink);
// Lets the rest of a script write "$name" for the value.
std::string Definition(std::string_view name, const std::string& value);
// Returns definitions of the uplink's fields, for use in tables as "$switch_end" and so on.
std::string UplinkDefinitions(const Uplink& uplink);

std::string_view ProtocolName(Protocol protocol);

// The elements of a table's sets and maps, which change while the table's rules stay.
//
// nft reads the names of all sets and chains of a table before it changes anything. So services
// have no sets or chains of their own, or one change would take seconds with thousands of services.
class Elements {
 public:
  // `value` is empty in sets. The first value of a key wins.
  void Add(const std::string& set, std::string key, std::string value = "");

  // Returns the commands that turn `before` into these elements.
  std::string ChangesFrom(const Elements& before, const Table& table) const;

 private:
  std::map<std::pair<std::string, std::string>, std::string> values_;  // by set and key
};

// Returns the chains that balance connections. A service's tasks are numbered from 0, and each
// number is a *slot*, unrelated to the slot of a replica. The chain "choose" gives a new connection
// the number of a slot as its mark, and the table's chain "translate" sends it to that slot's task.
//
// Numbers are drawn below the next power of two, so that the chains are the same for any number of
// tasks, and a task that comes or goes changes only elements. A connection that draws an empty slot
// draws again, and takes slot 0 if all of its draws miss. `match` selects the connections to
// balance. `key` is the key of the map "choices", whose values are jumps to the chain that
// DrawingChain names.
std::string ChoosingChains(std::string_view match, std::string_view key);
std::string DrawingChain(std::size_t tasks);

// Returns a script that replaces the table. `contents` has its sets and chains, written for IPv4. A
// line is left out if it uses one of the OptionalFeatures that the kernel lacks. So rules that
// depend on each other must share a line.
std::string NewTable(const Table& table, std::string_view contents, const Elements& elements);
// The script also succeeds if the table does not exist.
std::string RemoveTable(const Table& table);

}  // namespace swarm::network_overlay
