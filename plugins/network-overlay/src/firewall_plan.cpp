#include "firewall_plan.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string_view>

#include "switch_traces.h"

namespace swarm::network_overlay {
namespace {

using links::FilterChain;
using links::FilterRule;
using links::FilterTable;

const FilterChain* ChainNamed(const FilterTable& table, std::string_view name) {
  const auto found = std::ranges::find(table.chains, name, &FilterChain::name);
  return found == table.chains.end() ? nullptr : &*found;
}

bool HasAnyOf(std::string_view name, std::initializer_list<std::string_view> parts) {
  return std::ranges::any_of(
      parts, [&](std::string_view part) { return name.find(part) != std::string_view::npos; });
}

// Docker, ufw and firewalld keep the operator's rules in these chains. A rule there that drops
// everything is meant for tasks too, so swarmd does not add its rules in front of it.
bool IsOperatorsChain(std::string_view name) {
  return HasAnyOf(name, {"DOCKER-USER", "-user-forward", "FORWARD_POLICIES", "FORWARD_direct"});
}

bool IsZoneOfFirewalld(std::string_view name) {
  return name.starts_with("filter_FWD_") || name.starts_with("FWD_");
}

bool MatchesAll(const FilterRule& rule) {
  return !rule.other_matches && rule.iifname.empty() && rule.oifname.empty() &&
         (!rule.limited || rule.verdict == links::Verdict::kNone);
}

// Whether the rule belongs to the final rules that drop all remaining packets, such as a rule that
// logs or counts those packets. The switch's rules must precede it, or the packets of tasks would
// be logged as dropped.
bool BelongsToDefault(const FilterRule& rule) {
  return MatchesAll(rule) &&
         (rule.verdict == links::Verdict::kNone ||
          (rule.target.starts_with("ufw") &&
           HasAnyOf(rule.target, {"-after-logging-forward", "-reject-forward", "-track-forward"})));
}

// Returns the name of the switch that has added the rule, or "" if no switch has.
std::string OwnerOf(const FilterTable& table, const FilterRule& rule) {
  std::string name = rule.iifname + rule.oifname;
  if (!IsSwitchName(name) || rule.other_matches) return {};
  // Earlier releases added their rules without a comment, and only beside Docker's rules.
  const bool earlier = rule.comment.empty() && !rule.counts &&
                       rule.verdict == links::Verdict::kAccept && table.family == "ip" &&
                       ChainNamed(table, "DOCKER-USER");
  return rule.comment == kFirewallComment || earlier ? name : std::string();
}

// Traces what happens to a packet that matches no conditional rule.
class DefaultPath {
 public:
  struct End {
    bool drops = false;
    const FilterChain* chain = nullptr;
    std::uint64_t first = 0;   // handle of the first rule of the default drop, or 0
    bool whole_chain = false;  // the default drop begins at the chain's first rule
  };

  explicit DefaultPath(const FilterTable& table) : table_(table) {}

  // Returns where the chain accepts or drops the packet. Returns nothing if the packet returns from
  // the chain, and the chain's policy is not to drop.
  std::optional<End> Follow(const FilterChain& chain) {
    // The kernel allows no loops and no deeper jumps, but the output of iptables-legacy is
    // unchecked.
    constexpr int kDeepest = 16;
    if (depth_ > kDeepest || !seen_.insert(&chain).second) return std::nullopt;
    End end{.drops = true, .chain = &chain, .whole_chain = true};
    for (const FilterRule& rule : chain.rules) {
      if (!OwnerOf(table_, rule).empty()) continue;
      if (end.first == 0) end.first = rule.handle;
      if (MatchesAll(rule)) {
        if (rule.verdict == links::Verdict::kAccept) return End();
        if (rule.verdict == links::Verdict::kDrop) return end;
        // If the called chain only drops, the calling rule counts as the drop.
        if (const auto inner = Call(rule)) return inner->whole_chain ? end : *inner;
        if (rule.verdict == links::Verdict::kReturn || rule.verdict == links::Verdict::kGoto) break;
      }
      if (!BelongsToDefault(rule)) end = {.drops = true, .chain = &chain};
    }
    return chain.policy_drop ? std::optional(end) : std::nullopt;
  }

 private:
  std::optional<End> Call(const FilterRule& rule) {
    const FilterChain* chain = ChainNamed(table_, rule.target);
    if (!chain || IsOperatorsChain(chain->name)) return std::nullopt;
    ++depth_;
    const auto end = Follow(*chain);
    --depth_;
    return end;
  }

  const FilterTable& table_;
  std::set<const FilterChain*> seen_;
  int depth_ = 0;
};

// firewalld's first rule accepts the packets of known connections. Its second rule accepts
// translated packets, and so all published ports, before the operator's policies are consulted. So
// jump to those policies between the two rules.
std::vector<FirewallRule> JumpsToPolicies(const FilterTable& table) {
  const FilterChain* forward = ChainNamed(table, "filter_FORWARD");
  if (table.name != "firewalld" || !forward) return {};
  std::vector<std::uint64_t> handles;
  for (const FilterRule& rule : forward->rules) {
    if (OwnerOf(table, rule).empty()) handles.push_back(rule.handle);
  }
  std::vector<FirewallRule> jumps;
  for (const char* policies : {"filter_FORWARD_POLICIES_pre", "filter_FORWARD_POLICIES_post"}) {
    if (handles.size() > 1 && ChainNamed(table, policies)) {
      jumps.push_back({.chain = forward->name, .before = handles[1], .jump = policies});
    }
  }
  return jumps;
}

}  // namespace

FirewallPlan PlanFirewall(const FilterTable& table, const std::string& name) {
  FirewallPlan plan;
  // Skip the tables of switches, and the table that blocks new connections while firewalld reloads.
  if (IsSwitchName(table.name.substr(0, table.name.find('_'))) ||
      table.name == "firewalld_policy_drop") {
    return plan;
  }
  plan.add = JumpsToPolicies(table);
  for (const FilterChain& base : table.chains) {
    const auto end = base.forward_hook ? DefaultPath(table).Follow(base) : std::nullopt;
    if (!end || !end->drops) continue;
    if (end->chain == &base || IsZoneOfFirewalld(end->chain->name)) {
      for (const bool from_switch : {false, true}) {
        plan.add.push_back({end->chain->name, end->first, from_switch});
      }
    } else if (!NamesSwitch(table, name)) {
      plan.closed.push_back(end->chain->name);
    }
  }
  for (PresentRule& present : RulesOfSwitch(table, name)) {
    if (std::erase(plan.add, present.rule) == 0) plan.remove.push_back(std::move(present));
  }
  return plan;
}

std::vector<PresentRule> RulesOfSwitch(const FilterTable& table, const std::string& name) {
  std::vector<PresentRule> found;
  for (const FilterChain& chain : table.chains) {
    std::size_t placed = found.size();
    for (const FilterRule& rule : chain.rules) {
      const std::string owner = OwnerOf(table, rule);
      if (owner == name) {
        found.push_back({{chain.name, 0, !rule.iifname.empty(), rule.target}, rule.handle});
      } else if (owner.empty()) {
        for (; placed < found.size(); ++placed) found[placed].rule.before = rule.handle;
      }
    }
  }
  return found;
}

bool NamesSwitch(const FilterTable& table, const std::string& name) {
  return std::ranges::any_of(table.chains, [&](const FilterChain& chain) {
    return std::ranges::any_of(chain.rules, [&](const FilterRule& rule) {
      const auto fits = [&](std::string_view pattern) {
        return pattern == name ||
               (pattern.ends_with('*') && name.starts_with(pattern.substr(0, pattern.size() - 1)));
      };
      return (fits(rule.iifname) || fits(rule.oifname)) && OwnerOf(table, rule).empty();
    });
  });
}

bool IsOfFirewalld2(const FilterTable& table) {
  return ChainNamed(table, table.name == "firewalld" ? "filter_FORWARD_POLICIES"
                                                     : "FORWARD_POLICIES") != nullptr;
}

}  // namespace swarm::network_overlay
