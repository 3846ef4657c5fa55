// Handles the migrations of a release as far as that requires the leader's store: the release
// history, the volumes and the tasks. A migration is a job without a schedule.
// Threading: [any]; pure functions.
#pragma once

#include <string>
#include <vector>

#include "recorder.h"
#include "service_data/catalog.h"

namespace swarm::releases {

// Adjusts the plan so that it leaves running migrations alone, and repeats migrations whose work
// was lost. Returns warnings. Call this before the plan's release begins.
std::vector<std::string> ApplyMigrationRules(const Recorder& recorder,
                                             const service_data::Catalog& data, const Reader& store,
                                             api::ReleasePlan* plan);

// Returns a warning for each of the plan's services that may be a migration and is still running.
// Call this at the end of a release that waited for its services.
std::vector<std::string> UnawaitedWarnings(const Recorder& recorder, const Reader& store,
                                           const api::ReleasePlan& plan);

}  // namespace swarm::releases
