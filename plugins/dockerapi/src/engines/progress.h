// Joins the progress of several engines that do the same work into one stream of JSON lines.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace swarm::dockerapi {

// Returns the line with the engine's name in front of what clients print. An error goes to `*error`
// instead, because clients stop at the first one.
std::string NamedLine(std::string_view line, const std::string& engine, std::string* error);

struct Refusal {
  std::string engine;
  int status = 0;  // of the engine's answer; 0: there was none
  std::string why;
};
// Returns "db7: no space left; db8: denied", or only the reason if all engines give the same.
std::string WordsOf(const std::vector<Refusal>& refusals);

}  // namespace swarm::dockerapi
