// Decides whether two specifications mean the same. Different clients and client versions spell the
// same service differently, and managers replace the tasks whenever the spelling differs.
#pragma once

#include <string>
#include <string_view>

#include "swarm/store.h"

namespace swarm::rollout {

// Returns the image as Docker's client stores it: "nginx:latest" for "docker.io/library/nginx".
std::string FamiliarImage(std::string_view image);

// Returns one spelling for all specs that mean the same. It is for comparing and showing only.
pb::ServiceSpec Canonical(pb::ServiceSpec spec);

// Whether the two specifications mean the same. An image's digest counts: an image with a digest
// differs from the same image with another digest or without a digest.
bool SameMeaning(const pb::ServiceSpec& a, const pb::ServiceSpec& b);

// Prepares `wanted` as an update of `stored`, so that tasks are replaced exactly if they would
// differ. Parts that mean the same get the stored spelling. `force_update` is carried over. It is
// incremented if the only change to the tasks is a service label that nodes act on.
void AlignWithStored(const pb::ServiceSpec& stored, pb::ServiceSpec* wanted);

}  // namespace swarm::rollout
