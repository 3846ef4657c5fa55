// Pins a service's image to a digest, in the spelling of Docker's client, and preserves the digests
// and logins of stored services.
#pragma once

#include <string>
#include <vector>

#include "manager/client.h"
#include "registry/lookup.h"
#include "rollout/rollback.h"

namespace swarm::ctl {

using rollout::DigestIn;
using rollout::KeepLogin;

// Returns "nginx:latest" for "docker.io/library/nginx" or "nginx:latest@sha256:...". Returns "" if
// `image` is not an image name, or has only a digest.
std::string TaggedName(const std::string& image);

// Sets the image. Limits the service to `platforms`, unless it already has platforms.
void SetImage(const std::string& image, const std::vector<ImagePlatform>& platforms,
              pb::ServiceSpec* spec);
// Like SetImage, with the digest and platforms that a registry reported for the service's image.
void PinImage(const RegistryImage& image, pb::ServiceSpec* spec);
std::vector<ImagePlatform> PlatformsOf(const pb::ServiceSpec& spec);

// Returns whether both specs name the same image. A digest that was added to the tag of `stored`
// during its deployment is ignored.
bool HasSameImage(const pb::ServiceSpec& stored, const pb::ServiceSpec& wanted);

}  // namespace swarm::ctl
