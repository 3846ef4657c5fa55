// Where a switch needs rules in the tables of the host's firewall. Pure, and free of the core.
//
// A packet that one table accepts is still dropped by another, so each table that drops forwarded
// packets by default needs rules of its own. They stand right before that default: the policy, or
// the first rule that drops everything. So every other rule of the operator comes first.
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <vector>

#include "links/ruleset.h"

namespace swarm::network_overlay {

// Tells the rules of switches from the operator's.
inline constexpr const char* kFirewallComment = "swarmd";

struct FirewallRule {
  std::string chain;
  std::uint64_t before = 0;  // handle of the next rule that is no switch's; 0: there is none
  bool from_switch = false;  // else it matches what goes to the switch
  std::string jump = {};     // a chain; empty: it accepts

  friend auto operator<=>(const FirewallRule&, const FirewallRule&) = default;
};

struct PresentRule {
  FirewallRule rule;
  std::uint64_t handle = 0;
};

struct FirewallPlan {
  std::vector<PresentRule> remove = {};
  std::vector<FirewallRule> add = {};
  // Chains that drop everything, but may serve other hooks too, so that no rule is added to them.
  std::vector<std::string> closed = {};
};

// `name`: of the switch.
FirewallPlan PlanFirewall(const links::FilterTable& table, const std::string& name);
std::vector<PresentRule> RulesOfSwitch(const links::FilterTable& table, const std::string& name);

// Whether a rule of somebody else matches the switch's interface by its name or a prefix.
bool NamesSwitch(const links::FilterTable& table, const std::string& name);

// From version 2 on, firewalld rejects in a rule for each pair of interfaces, and may own its
// table. It has to be told of the interface instead.
bool IsOfFirewalld2(const links::FilterTable& table);

}  // namespace swarm::network_overlay
