// Plans the rules that a switch (the network namespace that carries the tasks' traffic, see
// switch.h) needs in the tables of the host's firewall. Pure functions, with no dependency on the
// core.
//
// A packet that one table accepts is still dropped by another, so each table that drops forwarded
// packets by default needs rules of its own. They go right before the default drop, which is the
// chain's policy or the first rule that drops everything. So every other rule of the operator comes
// first.
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <vector>

#include "links/ruleset.h"

namespace swarm::network_overlay {

// The rule comment that distinguishes the rules of switches from the operator's rules.
inline constexpr const char* kFirewallComment = "swarmd";

struct FirewallRule {
  std::string chain;
  std::uint64_t before = 0;  // handle of the next rule not owned by a switch, or 0
  bool from_switch = false;  // if false, the rule matches packets to the switch
  std::string jump = {};     // the chain to jump to; if empty, the rule accepts

  friend auto operator<=>(const FirewallRule&, const FirewallRule&) = default;
};

struct PresentRule {
  FirewallRule rule;
  std::uint64_t handle = 0;
};

struct FirewallPlan {
  std::vector<PresentRule> remove = {};
  std::vector<FirewallRule> add = {};
  // Chains that drop everything, but get no rule because they may serve other hooks too.
  std::vector<std::string> closed = {};
};

// Returns the changes that the switch called `name` needs in this table.
FirewallPlan PlanFirewall(const links::FilterTable& table, const std::string& name);
std::vector<PresentRule> RulesOfSwitch(const links::FilterTable& table, const std::string& name);

// Whether a rule that swarmd did not add matches the switch's interface by its name or a prefix.
bool NamesSwitch(const links::FilterTable& table, const std::string& name);

// Whether the table has the chains of firewalld 2 or later. That firewalld has a reject rule for
// each pair of interfaces, and may own its table. So swarmd adds no rules there, and registers the
// switch's interface with firewalld instead.
bool IsOfFirewalld2(const links::FilterTable& table);

}  // namespace swarm::network_overlay
