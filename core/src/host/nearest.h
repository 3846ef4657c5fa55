// Suggestions for mistyped names.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "swarm/export.h"

namespace swarm::host {

// The candidate most like `name`; empty when none is like enough to be meant.
SWARM_EXPORT std::string Nearest(std::string_view name, const std::vector<std::string>& candidates);

}  // namespace swarm::host
