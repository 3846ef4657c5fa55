// Tells whether the cluster is on standby. A cluster that `swarmctl init --from` has restored is on
// standby until `swarmctl backup resume`. The restore may be only a test, with the original cluster
// still running, so a plugin should not act on outside systems during that time.
// Threading: [any].
#pragma once

#include "swarm/store.h"

namespace swarm::kit {

// The ID of the pb::Resource that exists during standby, and of the pb::Extension for its kind.
inline constexpr const char* kRecoveryId = "recovery00000000000000000";

inline bool IsOnStandby(const Reader& store) {
  return store.Get<pb::Resource>(kRecoveryId) != nullptr;
}

}  // namespace swarm::kit
