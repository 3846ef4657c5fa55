#include "host_firewall.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <optional>
#include <utility>
#include <vector>

#include "firewall_command.h"
#include "firewall_plan.h"
#include "iptables_text.h"
#include "links/nft.h"

namespace swarm::network_overlay {
namespace {

// How many calls of OpenFirewalld2 skip firewall-cmd after it has failed: half a minute with the
// default repair_interval.
constexpr int kSkippedAfterFailure = 3;

// Returns the start of a program's output, for use in a label.
std::string ShortReason(const std::string& output) {
  constexpr std::size_t kLongest = 120;
  return output.substr(0, std::min(output.find('\n'), kLongest));
}

std::string NftScript(const links::FilterTable& table, const FirewallPlan& plan,
                      const std::string& name) {
  const std::string in_table = " rule " + table.family + " " + table.name + " ";
  std::string script;
  for (const auto& [rule, handle] : plan.remove) {
    script.append("delete").append(in_table).append(rule.chain);
    script.append(" handle ").append(std::to_string(handle)).append("\n");
  }
  // Use only expressions that iptables can read back, because the table may belong to iptables.
  for (const FirewallRule& rule : plan.add) {
    script.append(rule.before == 0 ? "add" : "insert").append(in_table).append(rule.chain);
    if (rule.before != 0) script.append(" position ").append(std::to_string(rule.before));
    script.append(rule.from_switch ? " iifname \"" : " oifname \"").append(name);
    script.append(rule.jump.empty() ? "\" accept" : "\" jump ").append(rule.jump);
    script.append(" comment \"").append(kFirewallComment).append("\"\n");
  }
  return script;
}

// Returns the message that tells the operator which rules to add to the chain. `reason` says why
// the node has not added the rules itself.
std::string NftProblem(const links::FilterTable& table, const std::string& chain,
                       const std::string& reason) {
  return "The chain " + chain + " of the nftables table " + table.family + " " + table.name +
         " drops the packets of tasks, and swarmd cannot add rules to it (" + reason +
         "). Begin that chain with the rules `iifname \"swarm*\" accept` and "
         "`oifname \"swarm*\" accept`, in the configuration that makes it.";
}

constexpr const char* kSharedChainReason = "it may filter more than forwarded packets";

const char* LegacyProgram(bool ipv6) { return ipv6 ? "ip6tables-legacy" : "iptables-legacy"; }

// Reads the filter table of iptables-legacy. Returns nothing if the host has no such table, or no
// program to read it. The table's existence is checked first, because the program would create it.
// If the program fails, `problem` is set.
std::optional<links::FilterTable> ReadLegacyTable(bool ipv6, std::string* problem = nullptr) {
  std::ifstream names(ipv6 ? "/proc/thread-self/net/ip6_tables_names"
                           : "/proc/thread-self/net/ip_tables_names");
  for (std::string name; names >> name;) {
    if (name != "filter") continue;
    const CommandResult listed = RunFirewallCommand({LegacyProgram(ipv6), "--wait", "-S"});
    if (!listed.ok && listed.installed && problem != nullptr) {
      *problem = std::string("`") + LegacyProgram(ipv6) + " -S` fails (" +
                 ShortReason(listed.output) +
                 "), so a firewall may drop the packets of tasks. Make that command work.";
    }
    if (!listed.ok) break;
    return links::FilterTable{ipv6 ? "ip6" : "ip", name, ParseIptablesRules(listed.output)};
  }
  return std::nullopt;
}

CommandResult ChangeLegacyRule(bool ipv6, bool add, const FirewallRule& rule,
                               const std::string& name) {
  const bool insert = add && rule.before != 0;
  const char* command = add ? "-A" : "-D";
  std::vector<std::string> words{LegacyProgram(ipv6), "--wait", insert ? "-I" : command,
                                 rule.chain};
  if (insert) words.push_back(std::to_string(rule.before));
  words.insert(words.end(), {rule.from_switch ? "-i" : "-o", name, "-m", "comment", "--comment",
                             kFirewallComment, "-j", "ACCEPT"});
  return RunFirewallCommand(std::move(words));
}

std::string LegacyProblem(bool ipv6, const std::string& chain, const std::string& reason) {
  const std::string program = LegacyProgram(ipv6);
  const std::string insert = program + " -I " + chain;
  return "The chain " + chain + " of " + program +
         " drops the packets of tasks, and swarmd cannot add rules to it (" + reason + "). Run `" +
         insert + " -i swarm+ -j ACCEPT; " + insert +
         " -o swarm+ -j ACCEPT`, and save both rules with your other rules.";
}

// `change` is "add" or "remove". The change lasts until firewalld is reloaded.
CommandResult ChangeTrustedZone(const std::string& change, const std::string& name) {
  return RunFirewallCommand(
      {"firewall-cmd", "--zone=trusted", "--" + change + "-interface=" + name});
}

}  // namespace

std::string HostFirewall::Open(const std::string& name, bool ipv6) {
  std::string problem = nftables_problem_ = OpenNftables(name, ipv6);
  for (const bool family : {false, true}) {
    if (family && !ipv6) break;
    std::string of_legacy = OpenLegacy(name, family);
    if (problem.empty()) problem = std::move(of_legacy);
  }
  return problem;
}

// Does the work of Open for nftables. If another program changes the ruleset meanwhile, the rule
// handles may be stale. This function then stops and returns its previous result. It is called
// again after every such change.
std::string HostFirewall::OpenNftables(const std::string& name, bool ipv6) {
  std::uint32_t generation = ruleset_.Generation();
  const auto tables = ruleset_.ForwardingTables();
  if (!tables) {
    if (errno == EAGAIN) return nftables_problem_;
    return std::string("The rules of nftables cannot be read (") + std::strerror(errno) +
           "), so a firewall may drop the packets of tasks. Restart swarmd.";
  }
  std::string problem;
  for (const links::FilterTable& table : *tables) {
    if (table.family == "ip6" && !ipv6) continue;
    if (IsOfFirewalld2(table)) {
      if (std::string its = OpenFirewalld2(table, name); !its.empty()) problem = std::move(its);
      continue;
    }
    const FirewallPlan plan = PlanFirewall(table, name);
    if (!plan.closed.empty()) problem = NftProblem(table, plan.closed.front(), kSharedChainReason);
    if (plan.add.empty() && plan.remove.empty()) continue;
    if (ruleset_.Generation() != generation) return nftables_problem_;
    const links::NftResult result = links::RunNft(NftScript(table, plan, name));
    if (result.ok) {
      ++generation;
    } else if (ruleset_.Generation() != generation) {
      return nftables_problem_;
    } else if (!plan.add.empty() && !NamesSwitch(table, name)) {
      problem = NftProblem(table, plan.add.back().chain, ShortReason(result.output));
    }
  }
  return problem;
}

std::string HostFirewall::OpenLegacy(const std::string& name, bool ipv6) {
  std::string unreadable;
  auto table = ReadLegacyTable(ipv6, &unreadable);
  if (!table) return unreadable;
  if (IsOfFirewalld2(*table)) return OpenFirewalld2(*table, name);
  FirewallPlan plan = PlanFirewall(*table, name);
  if (!plan.remove.empty()) {
    for (const PresentRule& present : plan.remove) {
      ChangeLegacyRule(ipv6, false, present.rule, name);
    }
    // Read the table again, because the remaining rules have been renumbered.
    table = ReadLegacyTable(ipv6, &unreadable);
    if (!table) return unreadable;
    plan = PlanFirewall(*table, name);
  }
  for (const FirewallRule& rule : plan.add) {
    const CommandResult added = ChangeLegacyRule(ipv6, true, rule, name);
    if (!added.ok && !NamesSwitch(*table, name)) {
      return LegacyProblem(ipv6, rule.chain, ShortReason(added.output));
    }
  }
  return plan.closed.empty() ? "" : LegacyProblem(ipv6, plan.closed.front(), kSharedChainReason);
}

std::string HostFirewall::OpenFirewalld2(const links::FilterTable& table, const std::string& name) {
  // The operator may have chosen another zone.
  if (NamesSwitch(table, name)) return {};
  if (calls_to_skip_ > 0) {
    --calls_to_skip_;
    return firewalld_problem_;
  }
  const CommandResult added = ChangeTrustedZone("add", name);
  if (added.ok) return {};
  calls_to_skip_ = kSkippedAfterFailure;
  firewalld_problem_ =
      "firewalld rejects the packets of tasks, and swarmd cannot change that (" +
      ShortReason(added.output) +
      "). Run `firewall-cmd --permanent --zone=trusted --add-interface=swarm+; firewall-cmd "
      "--reload`.";
  return firewalld_problem_;
}

void HostFirewall::Close(const std::string& name) {
  bool in_zone = false;
  // Retry, because another transaction may come between reading and removing.
  constexpr int kAttempts = 5;
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    const auto tables = ruleset_.ForwardingTables();
    if (!tables) continue;
    std::string script;
    for (const links::FilterTable& table : *tables) {
      in_zone = in_zone || (IsOfFirewalld2(table) && NamesSwitch(table, name));
      script += NftScript(table, {.remove = RulesOfSwitch(table, name)}, name);
    }
    if (script.empty() || links::RunNft(script).ok) break;
  }
  for (const bool ipv6 : {false, true}) {
    const auto table = ReadLegacyTable(ipv6);
    if (!table) continue;
    in_zone = in_zone || (IsOfFirewalld2(*table) && NamesSwitch(*table, name));
    for (const PresentRule& present : RulesOfSwitch(*table, name)) {
      ChangeLegacyRule(ipv6, false, present.rule, name);
    }
  }
  if (in_zone) ChangeTrustedZone("remove", name);
}

}  // namespace swarm::network_overlay
