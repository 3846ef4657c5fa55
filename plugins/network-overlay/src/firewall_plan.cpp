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

// Docker, ufw and firewalld keep the operator's rules in these. One that drops everything is meant
// for tasks too.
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

// Such a rule before the default would log or count the packets of tasks as dropped.
bool BelongsToDefault(const FilterRule& rule) {
  return MatchesAll(rule) &&
         (rule.verdict == links::Verdict::kNone ||
          (rule.target.starts_with("ufw") &&
           HasAnyOf(rule.target, {"-after-logging-forward", "-reject-forward", "-track-forward"})));
}

// The name of the switch that has added the rule; empty: none has.
std::string OwnerOf(const FilterTable& table, const FilterRule& rule) {
  std::string name = rule.iifname + rule.oifname;
  if (!IsSwitchName(name) || rule.other_matches) return {};
  // Earlier releases added theirs without a comment, and only beside Docker's.
  const bool earlier = rule.comment.empty() && !rule.counts &&
                       rule.verdict == links::Verdict::kAccept && table.family == "ip" &&
                       ChainNamed(table, "DOCKER-USER");
  return rule.comment == kFirewallComment || earlier ? name : std::string();
}

// What becomes of a packet that matches no rule with a condition.
class DefaultPath {
 public:
  struct End {
    bool drops = false;
    const FilterChain* chain = nullptr;
    std::uint64_t first = 0;  // handle of the first rule that belongs to the default; 0: none
    bool whole_chain = false;
  };

  explicit DefaultPath(const FilterTable& table) : table_(table) {}

  // Nothing: the packet returns from the chain, and its policy is not to drop.
  std::optional<End> Follow(const FilterChain& chain) {
    // The kernel allows no loops and no deeper jumps, but text of iptables-legacy is unchecked.
    constexpr int kDeepest = 16;
    if (depth_ > kDeepest || !seen_.insert(&chain).second) return std::nullopt;
    End end{.drops = true, .chain = &chain, .whole_chain = true};
    for (const FilterRule& rule : chain.rules) {
      if (!OwnerOf(table_, rule).empty()) continue;
      if (end.first == 0) end.first = rule.handle;
      if (MatchesAll(rule)) {
        if (rule.verdict == links::Verdict::kAccept) return End();
        if (rule.verdict == links::Verdict::kDrop) return end;
        // A chain that does nothing but drop stands for the rule that calls it.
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

// The second rule of firewalld accepts what was translated, and so all published ports, before it
// asks the operator's policies. The first one accepts the packets of known connections.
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
  // The second one holds up new connections while firewalld is reloaded.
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
