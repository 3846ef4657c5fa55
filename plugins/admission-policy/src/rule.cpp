#include "rule.h"

#include <algorithm>

namespace swarm::admission_policy {
namespace {

Status InvalidRule(std::string text) { return {Code::kInvalidArgument, std::move(text)}; }

// Removes the text up to and including the separator from `rest`, and returns it without the
// separator.
std::string_view TakeUntil(std::string_view* rest, char separator) {
  const std::size_t at = rest->find(separator);
  const std::string_view word = rest->substr(0, at);
  *rest = at == std::string_view::npos ? std::string_view() : rest->substr(at + 1);
  return word;
}

bool HasRole(const Identity& identity, std::string_view role) {
  return std::find(identity.roles.begin(), identity.roles.end(), role) != identity.roles.end();
}

}  // namespace

Result<Rule> Rule::Parse(std::string_view text) {
  Rule rule;
  rule.text_ = text;
  const auto in_rule = [text](const Status& why) {
    return why.WithContext("rule \"" + std::string(text) + "\"");
  };
  std::string_view rest = text;
  while (!rest.empty()) {
    std::string_view word = TakeUntil(&rest, ' ');
    if (word.empty()) continue;
    const std::string whole(word);
    const std::string_view key = TakeUntil(&word, '=');
    if (word.empty()) return in_rule(InvalidRule("\"" + whole + "\" is not of the form key=value"));
    if (const Status taken = rule.ParseWord(key, word); !taken.ok()) return in_rule(taken);
  }
  if (rule.grants_.empty()) {
    return in_rule(InvalidRule("it permits nothing; add for example allow=privileged"));
  }
  // `grants_` holds the permissions listed in `allow=`. From::kGrant refers to another kind of
  // grant: the caller's credentials, named in `from=grant:NAME`.
  const auto is_for_deployers = [](const auto& grant) {
    return grant.kind && IsForDeployers(*grant.kind);
  };
  if (rule.from_ != From::kGrant && std::ranges::any_of(rule.grants_, is_for_deployers)) {
    return in_rule(
        InvalidRule("only deployers need a permission for an object, a port, a label or exec; add "
                    "from=grant:NAME"));
  }
  return rule;
}

Status Rule::ParseWord(std::string_view key, std::string_view value) {
  if (key == "allow") return ParseAllowed(value);
  if (key == "from") return ParseCaller(value);
  if (key == "service") {
    service_ = value;
    return {};
  }
  if (key == "label") {
    const std::string_view name = TakeUntil(&value, '=');
    labels_.emplace_back(name, value.empty() ? "*" : value);
    return {};
  }
  return InvalidRule("there is no key \"" + std::string(key) +
                     "\"; the keys are service, label, from and allow");
}

Status Rule::ParseCaller(std::string_view value) {
  std::string_view rest = value;
  const std::string_view kind = TakeUntil(&rest, ':');
  caller_name_ = rest;
  if (kind == "socket" && caller_name_.empty()) {
    from_ = From::kSocket;
  } else if (kind == "automation" && caller_name_.empty()) {
    from_ = From::kAutomation;
  } else if (kind == "node" && !caller_name_.empty()) {
    from_ = From::kNode;
  } else if (kind == "role" && !caller_name_.empty()) {
    from_ = From::kRole;
  } else if (kind == "grant" && !caller_name_.empty()) {
    from_ = From::kGrant;
  } else if (kind == "certificate" && !caller_name_.empty()) {
    from_ = From::kCertificate;
  } else {
    return InvalidRule(
        "from=" + std::string(value) +
        " names no caller; write from=socket, from=grant:NAME, from=certificate:NAME, "
        "from=node:ID, from=role:swarm-manager or from=automation");
  }
  return {};
}

Status Rule::ParseAllowed(std::string_view value) {
  while (!value.empty()) {
    SWARM_ASSIGN_OR_RETURN(auto grant, privileges::ParseGrant(TakeUntil(&value, ',')));
    grants_.push_back(std::move(grant));
  }
  return {};
}

bool Rule::ConcernsService(const pb::Annotations& service) const {
  if (!privileges::Fits(service_, service.name())) return false;
  const auto& labels = service.labels();
  return std::all_of(labels_.begin(), labels_.end(), [&labels](const auto& wanted) {
    const auto found = labels.find(wanted.first);
    return found != labels.end() && privileges::Fits(wanted.second, found->second);
  });
}

bool Rule::ConcernsCaller(const privileges::Asker& asker) const {
  switch (from_) {
    case From::kAnybody:
      return true;
    case From::kSocket:
      return asker.at_socket;
    case From::kAutomation:
      return asker.automation;
    case From::kNode:
      return asker.node && asker.node->node_id == caller_name_;
    case From::kRole:
      return asker.node && HasRole(*asker.node, caller_name_);
    case From::kGrant:
      return NamesGrant(asker.grant);
    case From::kCertificate:
      return asker.certificate == caller_name_;
  }
  return false;
}

bool Rule::Permits(const privileges::Asked& asked) const {
  return std::any_of(grants_.begin(), grants_.end(),
                     [&asked](const privileges::Grant& grant) { return grant.Permits(asked); });
}

}  // namespace swarm::admission_policy
