// What a release records of a service's image, in ReleasedService.image_digest: the digest that all
// nodes run, or else "NODE=DIGEST,..." for images that only their own nodes vouch for, such as one
// that was built on a Docker Engine. Those digests must never apply to other nodes.
// Threading: [any]; pure functions.
#pragma once

#include <string>

#include "swarm/store.h"
#include "swarmd/v1/images.pb.h"

namespace swarm::services {

// Returns the text for the service's present version, or "" if it has no pin yet.
std::string ImageToRelease(const Reader& reader, const pb::Service& service);
// Returns a pin that has only the digests of such a text.
swarmd::v1::ImagePin PinOfReleasedImage(const std::string& text);
// Compares the digests of two such texts. It does not matter which nodes run them.
bool IsSameReleasedImage(const std::string& a, const std::string& b);

}  // namespace swarm::services
