// Keeps releases from interrupting migrations. Every job without a schedule counts as a migration.
// Threading: [any]; pure functions.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "rollout/plan.h"

namespace swarm::rollout {

// The direct dependencies of each service, by its name.
using MigrationNeeds = google::protobuf::Map<std::string, api::ServiceNames>;

// Returns the direct dependencies of each service in the plan. Every dependency must name one of
// the plan's steps.
MigrationNeeds DirectNeedsOf(const api::ReleasePlan& plan);
// Returns `names` and all services that they need, directly or not.
std::set<std::string> WithNeeds(std::set<std::string> names, const MigrationNeeds& needs);

// Makes the plan wait for each stored migration that the plan would interrupt by writing or
// removing the migration or one of its dependencies. A migration of the plan itself starts only
// after the updates of its dependencies. `earlier` supplies the dependencies from earlier
// deployments, because a rollback's plan lists no such dependencies.
void ProtectMigrations(const std::vector<const pb::Service*>& stored, const MigrationNeeds& earlier,
                       api::ReleasePlan* plan);

}  // namespace swarm::rollout
