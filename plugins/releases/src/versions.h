// What `swarmctl service rollback` returns to. A service's previous_spec is whatever it had before
// its last update. Only where that is the same version, or one that never ran, a record says more.
#pragma once

#include <optional>

#include "specs.h"

namespace swarm::releases {

// Whether the service's present specification has run. Ask before its tasks are replaced.
bool HasRun(const pb::Service& service, const Reader& reader);

// The record after an update from `before` to `after`, or nothing if none is needed.
std::optional<api::ServiceVersions> VersionsAfter(const pb::Service& before, bool before_ran,
                                                  std::optional<api::ServiceVersions> record,
                                                  const pb::Service& after);

// Whether the last update was a restart that has brought another image. A rollback undoes just
// that.
bool HasRenewedItsImage(const pb::Service& service, const Reader& reader);

api::GetRollbackTargetResponse RollbackTarget(const pb::Service& service,
                                              const std::optional<api::ServiceVersions>& record);

}  // namespace swarm::releases
