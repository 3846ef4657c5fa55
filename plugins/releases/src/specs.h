// What of a specification belongs to a release.
#pragma once

#include <memory>
#include <string>

#include "swarm/store.h"
#include "swarmd/v1/releases.pb.h"

namespace swarm::releases {

namespace api = ::swarmd::v1;
using ServicePtr = std::shared_ptr<const pb::Service>;

// Empty for a service outside of stacks, and for the job of `swarmctl run`, which is no release.
std::string StackOf(const pb::ServiceSpec& spec);
// A password must not outlive its change, so only the fact that there was a login is kept.
pb::ServiceSpec WithoutLogin(pb::ServiceSpec spec);
// Restarts, logins and the writes of the autoscaler make no difference.
bool SameVersion(const pb::ServiceSpec& a, const pb::ServiceSpec& b);
bool DiffersOnlyInReplicas(const pb::ServiceSpec& a, pb::ServiceSpec b);
// Whether the write looks like one of a schedule, the autoscaler or image updates.
bool IsAutomatic(const pb::Service& before, const pb::Service& after);

}  // namespace swarm::releases
