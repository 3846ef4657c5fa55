// Finds the specification that `swarmctl service rollback` returns to. Normally this is the
// service's previous_spec. Earlier specifications are recorded only if previous_spec is no useful
// target: it never ran, or SameVersion finds it equal to the current specification.
#pragma once

#include <optional>

#include "specs.h"

namespace swarm::releases {

// Returns whether the service's current specification has run. Call this before its tasks are
// replaced.
bool HasRun(const pb::Service& service, const Reader& reader);

// Returns the record after an update from `before` to `after`, or nullopt if none is needed.
std::optional<api::ServiceVersions> VersionsAfter(const pb::Service& before, bool before_ran,
                                                  std::optional<api::ServiceVersions> record,
                                                  const pb::Service& after);

// Returns whether the last update was a restart that brought a different image. A rollback then
// undoes only that restart.
bool HasRenewedItsImage(const pb::Service& service, const Reader& reader);

api::GetRollbackTargetResponse RollbackTarget(const pb::Service& service,
                                              const std::optional<api::ServiceVersions>& record);

}  // namespace swarm::releases
