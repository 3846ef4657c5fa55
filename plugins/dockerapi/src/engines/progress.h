// Joins the progress of several engines that do the same work into one stream of JSON lines.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace swarm::dockerapi {

// Returns the progress line with the engine's name prefixed to the text that clients print. An
// error is stored in `*error` instead, because clients stop at the first error.
std::string PrefixWithEngineName(std::string_view line, const std::string& engine,
                                 std::string* error);

struct Refusal {
  std::string engine;
  int status = 0;  // the engine's HTTP status; 0 if it has not responded
  std::string why;
};
// Returns "db7: no space left; db8: denied", or only the reason if it is the same for all engines.
std::string FormatRefusals(const std::vector<Refusal>& refusals);

}  // namespace swarm::dockerapi
