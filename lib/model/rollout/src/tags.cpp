#include "rollout/tags.h"

#include <algorithm>

#include "registry/reference.h"
#include "rollout/rollback.h"
#include "service/released_image.h"

namespace swarm::rollout {
namespace {

// Returns "nginx:latest" for "nginx", or "" if the image has no tag.
std::string TagOf(const pb::ServiceSpec& spec) {
  const auto image = registry::ParseReference(spec.task().container().image());
  if (!image.ok() || (image->tag.empty() && !image->digest.empty())) return "";
  return image->FamiliarName() + ":" + (image->tag.empty() ? "latest" : image->tag);
}

}  // namespace

bool HaveSameTag(const pb::ServiceSpec& a, const pb::ServiceSpec& b) {
  const std::string tag = TagOf(a);
  return !tag.empty() && tag == TagOf(b);
}

std::string DigestOf(const swarmd::v1::ReleasedService& service) {
  const std::string in_name = DigestIn(service.spec().task().container().image());
  return in_name.empty() ? services::PinOfReleasedImage(service.image_digest()).digest() : in_name;
}

std::map<std::string, std::uint64_t> FirstReleasesOfDigests(const Releases& releases) {
  std::map<std::string, std::uint64_t> out;
  for (const Release& release : releases) {
    for (const auto& [name, service] : release.services()) {
      std::uint64_t& first = out.try_emplace(DigestOf(service), release.number()).first->second;
      first = std::min(first, release.number());
    }
  }
  return out;
}

}  // namespace swarm::rollout
