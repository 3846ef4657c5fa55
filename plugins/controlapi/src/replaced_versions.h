// Keeps a secret or config that was given a new value from coming back, for example by a rollback.
#pragma once

#include <string>
#include <vector>

#include "swarm/status.h"
#include "swarm/store.h"

namespace swarm::controlapi {

// Points each new reference to a replaced version at the current version, and returns a warning for
// each. `stored` is null for a new service. Fails if no current version is left.
Result<std::vector<std::string>> FollowReplacements(const pb::ServiceSpec* stored,
                                                    const Reader& reader, pb::ServiceSpec* spec);

}  // namespace swarm::controlapi
