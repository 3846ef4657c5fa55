// What a deployment would mean for data: what is refused, starts empty, stays behind, or is shared.
// Threading: [any]; pure functions.
#pragma once

#include <vector>

#include "ties.h"

namespace swarm::local_volumes {

// The services of the request, with the ids of the stored ones.
std::vector<ServicePtr> PlannedServices(const Reader& store, const api::DataPlanRequest& request);
// `ties` are those of the planned services.
api::DataPlan MakeDataPlan(const Reader& store, const Ties& ties,
                           const api::DataPlanRequest& request);

}  // namespace swarm::local_volumes
