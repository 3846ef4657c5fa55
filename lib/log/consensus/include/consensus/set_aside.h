// Keeps a manager's former data when a restored or moved cluster replaces it.
#pragma once

#include <string>
#include <vector>

#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::consensus {

// [blocking] Moves those of the state folder's `entries` that exist into a new folder below its
// folder "replaced", and returns that folder. Returns "" if none exists.
Result<std::string> SetAside(Runtime& runtime, const std::string& state_dir,
                             const std::vector<std::string>& entries);

}  // namespace swarm::consensus
