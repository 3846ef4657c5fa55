// Predicts what a deployment means for data: what is refused, starts empty, stays behind, or is
// shared.
// Threading: [any]; pure functions.
#pragma once

#include <vector>

#include "ties.h"

namespace swarm::local_volumes {

// Returns the request's services. Those that update a stored service get its ID.
std::vector<ServicePtr> PlannedServices(const Reader& store, const api::DataPlanRequest& request);
// Makes the plan for the request. `ties` must hold the leader's findings about the folders and
// volumes of the request's services (ties.h).
api::DataPlan MakeDataPlan(const Reader& store, const Ties& ties,
                           const api::DataPlanRequest& request);

}  // namespace swarm::local_volumes
