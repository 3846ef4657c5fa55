// Lets the packets of the switch (the network namespace that carries the tasks' traffic, see
// switch.h) through the host's firewalls: nftables, both kinds of iptables, and the tools built on
// them. Does not depend on the core, so the helper program can use it.
#pragma once

#include <string>

#include "links/ruleset.h"

namespace swarm::network_overlay {

// Works in the namespace of the calling thread. `name` is the switch's name.
class HostFirewall {
 public:
  // Adds, moves and removes rules until they are as firewall_plan.h says. Returns what the operator
  // has to do about a firewall that stays closed, or "" if all are open.
  std::string Open(const std::string& name, bool ipv6);
  // Removes what Open has added, in this or another process.
  void Close(const std::string& name);

 private:
  std::string OpenNftables(const std::string& name, bool ipv6);
  std::string OpenLegacy(const std::string& name, bool ipv6);
  std::string OpenFirewalld2(const links::FilterTable& table, const std::string& name);

  links::Ruleset ruleset_;
  std::string nftables_problem_;
  // firewall-cmd is slow, so it is not retried soon after a failure.
  std::string firewalld_problem_;
  int calls_to_skip_ = 0;
};

}  // namespace swarm::network_overlay
