// Clients and their releases write one service in different ways. Managers compare what is written,
// and replace the tasks if it differs.
#pragma once

#include <string>
#include <string_view>

#include "swarm/store.h"

namespace swarm::rollout {

// The image as Docker's client stores it: "nginx:latest" for "docker.io/library/nginx".
std::string FamiliarImage(std::string_view image);

// Returns one spelling for all specs that mean the same. It is for comparing and showing only.
pb::ServiceSpec Canonical(pb::ServiceSpec spec);

// Images with different digests differ, as do one with a digest and one without.
bool SameMeaning(const pb::ServiceSpec& a, const pb::ServiceSpec& b);

// Prepares `wanted` as an update of `stored`, so that tasks are replaced exactly if they would
// differ. Parts that mean the same get the stored spelling. `force_update` is carried over, and
// raised if nothing but a service label that nodes act on would change the tasks.
void AlignWithStored(const pb::ServiceSpec& stored, pb::ServiceSpec* wanted);

}  // namespace swarm::rollout
