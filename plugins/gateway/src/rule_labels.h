// Parses the `swarm.domain.*` labels of a service or of its containers. They set the "rules" of the
// service's routes: passwords, allowed addresses, redirects and so on.
// Threading: [any]; pure functions.
#pragma once

#include <string>
#include <vector>
#include "domains/protection.h"
#include "site_map.h"
#include "swarm/store.h"

namespace swarm::gateway {

struct RuleLabels {
  struct Redirect {
    std::string host;
    std::string path;
    std::string target;
  };

  bool protects() const { return !password_secret_id.empty() || !common.allowed().empty(); }

  api::RouteRules common;  // the rules that depend on neither a route nor the store
  std::string password_secret_id;
  std::vector<std::string> protected_paths;  // if empty, all paths are protected
  std::vector<Redirect> redirects;
  bool strip_prefix = false;
  bool sticky = false;
  bool own_challenges = false;
};

// With `strict`, a label that has no effect is an error too. Stored services are read without
// `strict`, because an earlier release may have accepted such a label.
Result<RuleLabels> ReadRuleLabels(const pb::ServiceSpec& spec, bool strict);
// Returns the USER:PASSWORD lines of a secret.
Result<std::vector<std::string>> ReadLogins(const pb::Secret& secret);
// Validates IP ranges, and returns each range in its shortest form.
Result<std::vector<std::string>> ParseRanges(const std::vector<std::string>& texts);

// Returns whether the path is `prefix`, or below it.
inline bool IsWithin(const std::string& path, const std::string& prefix) {
  return (path + "/").starts_with(prefix + "/");
}

}  // namespace swarm::gateway
