// Compares the images that the services of a stack run under one tag.
// Threading: [any]; pure functions.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "rollout/history.h"
#include "swarm/store.h"

namespace swarm::rollout {

// Whether both images have the same repository and tag. A digest after the tag is ignored.
bool HaveSameTag(const pb::ServiceSpec& a, const pb::ServiceSpec& b);
// Returns the digest that the service ran in its release, or "" if that is not known.
std::string DigestOf(const swarmd::v1::ReleasedService& service);
// Returns the number of the first release that ran each digest. The digest with the higher number
// is the newer image, and a rollback does not change that order.
std::map<std::string, std::uint64_t> FirstReleasesOfDigests(const Releases& releases);

}  // namespace swarm::rollout
