// What several engines say while they do the same, as one stream of JSON lines.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace swarm::dockerapi {

// The line with the engine's name in front of what clients print; errors are left out and returned,
// because clients stop at the first one.
std::string NamedLine(std::string_view line, const std::string& engine, std::string* error);

struct Refusal {
  std::string engine;
  int status = 0;  // of the engine's answer; 0: there was none
  std::string why;
};
// "db7: no space left", each text once.
std::string WordsOf(const std::vector<Refusal>& refusals);

}  // namespace swarm::dockerapi
