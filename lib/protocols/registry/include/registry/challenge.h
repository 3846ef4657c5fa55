// Parses a registry's authentication challenge, such as:
// Bearer realm="https://...",service="...",scope="..."
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace swarm::registry {

struct Challenge {
  std::string scheme;                         // in lower case: "bearer", "basic"
  std::map<std::string, std::string> values;  // names in lower case
};

// Returns the challenges of a WWW-Authenticate header. Malformed parts are skipped.
std::vector<Challenge> ParseChallenges(std::string_view header);

}  // namespace swarm::registry
