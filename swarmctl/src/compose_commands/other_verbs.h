// Compose's commands that `swarmctl compose` does not have.
#pragma once

#include <string_view>

namespace swarm::ctl {

// Returns what to use instead of the verb, or why there is no such thing. Null for any other word.
const char* AdviceOnComposeVerb(std::string_view verb);

}  // namespace swarm::ctl
