// Warns the writer of a service when the change weakens the access protection of its domains.
// Threading: [any].
#pragma once

#include "admission/review.h"
#include "swarm/store.h"

namespace swarm::controlapi {

// `from` is empty for a new service.
void WarnOfLostProtection(const pb::ServiceSpec& from, const pb::ServiceSpec& to,
                          const Reader& store, admission::Review& review);

}  // namespace swarm::controlapi
