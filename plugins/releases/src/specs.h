// Decides which parts of a service's specification matter for releases.
#pragma once

#include <memory>

#include "swarm/store.h"
#include "swarmd/v1/releases.pb.h"

namespace swarm::releases {

namespace api = ::swarmd::v1;
using ServicePtr = std::shared_ptr<const pb::Service>;

// Removes the registry login, so that the history keeps no old passwords. Only the fact that there
// was a login remains. The mark of a stopped service goes too, because no rollback may stop one.
pb::ServiceSpec WithoutLogin(pb::ServiceSpec spec);
// Compares two specifications, ignoring restarts, logins and the autoscaler's writes.
bool SameVersion(const pb::ServiceSpec& a, const pb::ServiceSpec& b);
bool DiffersOnlyInReplicas(const pb::ServiceSpec& a, pb::ServiceSpec b);
// Returns whether the write seems to come from a schedule, the autoscaler or image updates.
bool IsAutomatic(const pb::Service& before, const pb::Service& after);

}  // namespace swarm::releases
