// Remembers which variables gave values to the removed services of a stack. Their volumes outlive
// them, so the deployment that brings them back needs the same values.
#pragma once

#include "kit/records.h"
#include "swarm/component.h"
#include "swarmd/v1/variables.pb.h"

namespace swarm::releases {

// The key is kit::DerivedId of the stack's name. At the limits, the oldest removals are forgotten.
inline constexpr kit::Records<::swarmd::v1::StackVariables> kRemovedServices(
    {.kind = "swarmd.removed-services",
     .prefix = "swarmd.removed-services.",
     .description = "The names of the variables that removed services had"});

void TrackRemovedServices(ComponentContext& context, const Commit& commit);

}  // namespace swarm::releases
