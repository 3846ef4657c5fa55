// The rules for migrations that need the leader's store: the history, the volumes and the tasks.
// Threading: [any]; pure functions.
#pragma once

#include <string>
#include <vector>

#include "recorder.h"

namespace swarm::releases {

// Call it before the plan's release begins. The plan then spares the running migrations, and
// repeats those whose work was lost. Returns warnings.
std::vector<std::string> ApplyMigrationRules(const Recorder& recorder, const Reader& store,
                                             api::ReleasePlan* plan);

// Call it at the end of a release that has waited. It names the plan's services that may be
// migrations, and still run.
std::vector<std::string> UnawaitedWarnings(const Recorder& recorder, const Reader& store,
                                           const api::ReleasePlan& plan);

}  // namespace swarm::releases
