#include "iptables_text.h"

#include <iomanip>
#include <map>
#include <sstream>
#include <utility>

namespace swarm::network_overlay {
namespace {

using ChainsByName = std::map<std::string, links::FilterChain>;

void SetIptablesTarget(const std::string& option, const std::string& target,
                       const ChainsByName& chains, links::FilterRule& rule) {
  if (target == "ACCEPT") {
    rule.verdict = links::Verdict::kAccept;
  } else if (target == "DROP" || target == "REJECT") {
    rule.verdict = links::Verdict::kDrop;
  } else if (target == "RETURN") {
    rule.verdict = links::Verdict::kReturn;
  } else if (chains.contains(target)) {
    rule.verdict = option == "-g" ? links::Verdict::kGoto : links::Verdict::kJump;
    rule.target = target;
  } else if (target != "LOG" && target != "NFLOG") {
    rule.other_matches = true;
  }
}

links::FilterRule ParseIptablesRule(std::istream& words, const ChainsByName& chains) {
  links::FilterRule rule{.counts = true};
  for (std::string option, value; words >> option;) {
    const bool negated = option == "!";
    if (negated) words >> option;
    // Some options have no value.
    value.clear();
    if ((words >> std::ws).peek() != '-') words >> std::quoted(value);
    if (option == "-j" || option == "-g") {
      // The rest are options of the target.
      SetIptablesTarget(option, value, chains, rule);
      break;
    }
    if (!negated && (option == "-i" || option == "-o")) {
      if (value.ends_with('+')) value.back() = '*';
      (option == "-i" ? rule.iifname : rule.oifname) = value;
    } else if (option == "--comment") {
      rule.comment = value;
    } else if (option.starts_with("--limit")) {
      rule.limited = true;
    } else if (option != "-m" || (value != "comment" && value != "limit")) {
      rule.other_matches = true;
    }
  }
  return rule;
}

}  // namespace

std::vector<links::FilterChain> ParseIptablesRules(const std::string& text) {
  ChainsByName chains;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    std::string command;
    std::string name;
    words >> command >> name;
    if (command == "-P" || command == "-N") {
      std::string policy;
      words >> policy;
      chains[name] = {name, name == "FORWARD", policy == "DROP"};
    } else if (const auto chain = chains.find(name); command == "-A" && chain != chains.end()) {
      std::vector<links::FilterRule>& rules = chain->second.rules;
      rules.push_back(ParseIptablesRule(words, chains));
      rules.back().handle = rules.size();
    }
  }
  std::vector<links::FilterChain> out;
  out.reserve(chains.size());
  for (auto& [name, chain] : chains) out.push_back(std::move(chain));
  return out;
}

}  // namespace swarm::network_overlay
