// How a registry asks who is there: Bearer realm="https://...",service="...",scope="..."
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

// The challenges of a WWW-Authenticate header; what cannot be read is left out.
std::vector<Challenge> ParseChallenges(std::string_view header);

}  // namespace swarm::registry
