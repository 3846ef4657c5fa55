#include "compose_commands/other_verbs.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace swarm::ctl {

const char* AdviceOnComposeVerb(std::string_view verb) {
  constexpr const char* kNoPause =
      "a cluster does not freeze containers; use `swarmctl compose stop` and `start`";
  constexpr const char* kNoSnapshot =
      "a container's own files are not kept; copy them with `swarmctl compose cp`";
  constexpr const char* kFilesOnly = "it needs no cluster; run it with Docker Compose";
  static constexpr std::pair<std::string_view, const char*> kAdvice[] = {
      {"attach", "use `swarmctl compose logs -f` for the output, or `swarmctl compose exec`"},
      {"bridge", kFilesOnly},
      {"commit", kNoSnapshot},
      {"events", "use `swarmctl events`"},
      {"export", kNoSnapshot},
      {"pause", kNoPause},
      {"publish", kFilesOnly},
      {"push", "use `swarmctl compose build --push`; the cluster itself needs no registry"},
      {"stats", "use `swarmctl stats`"},
      {"unpause", kNoPause},
      {"volumes", "use `swarmctl volume ls`"},
      {"wait", "use `swarmctl compose up --exit-code-from SERVICE`"},
      {"watch",
       "files are not synchronised; after a change, run `swarmctl compose up -d --build`"}};
  const auto* found = std::ranges::find(kAdvice, verb, [](const auto& one) { return one.first; });
  return found == std::end(kAdvice) ? nullptr : found->second;
}

}  // namespace swarm::ctl
