// Pins the image of a service to a digest, spelled as Docker's client stores it, and keeps what a
// stored service has of digests and logins.
#pragma once

#include <string>
#include <vector>

#include "manager/client.h"
#include "registry/lookup.h"
#include "rollout/rollback.h"

namespace swarm::ctl {

using rollout::DigestIn;
using rollout::KeepLogin;

// "nginx:latest" of "docker.io/library/nginx" or "nginx:latest@sha256:...". Empty if `image` is no
// name of an image, or has only a digest.
std::string TaggedName(const std::string& image);

// Sets the image. The service is limited to `platforms`, unless it has some already.
void SetImage(const std::string& image, const std::vector<ImagePlatform>& platforms,
              pb::ServiceSpec* spec);
// The same with a registry's answer about the service's image.
void PinImage(const RegistryImage& image, pb::ServiceSpec* spec);
std::vector<ImagePlatform> PlatformsOf(const pb::ServiceSpec& spec);

// Whether `stored` was deployed with the image that `wanted` names, and still has it.
bool HasSameImage(const pb::ServiceSpec& stored, const pb::ServiceSpec& wanted);

}  // namespace swarm::ctl
