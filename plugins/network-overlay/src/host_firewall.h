// Lets the packets of a switch through the firewalls of its host: nftables, iptables of both kinds,
// and what is built on them. Free of the core, for the helper program too.
#pragma once

#include <string>

#include "links/ruleset.h"

namespace swarm::network_overlay {

inline constexpr const char* kFirewallLabel = "swarm.network.problem.firewall";

// Works in the namespace of the calling thread. `name`: of the switch.
class HostFirewall {
 public:
  // Adds, moves and removes rules until they are as firewall_plan.h says. Returns what the operator
  // has to do about a firewall that stays closed; empty: nothing.
  std::string Open(const std::string& name, bool ipv6);
  // Removes what Open has added, in this or another process.
  void Close(const std::string& name);

 private:
  std::string OpenNftables(const std::string& name, bool ipv6);
  std::string OpenLegacy(const std::string& name, bool ipv6);
  std::string OpenFirewalld2(const links::FilterTable& table, const std::string& name);

  links::Ruleset ruleset_;
  std::string nftables_problem_;
  // firewall-cmd takes long, so it is not repeated soon after it has failed.
  std::string firewalld_problem_;
  int calls_to_skip_ = 0;
};

}  // namespace swarm::network_overlay
