// Decides which services follow a tag, and gives them a new image. All functions are pure.
#pragma once

#include <compare>
#include <optional>
#include <string>
#include <string_view>

#include "swarmkit/v1/objects.pb.h"

namespace swarm::image_updates {

namespace pb = ::docker::swarmkit::v1;

// One lookup in a registry, shared by all services with the same image name and login.
struct Image {
  std::string name;  // as in the service, without its digest: "app:v1"
  std::string auth;  // PullOptions.registry_auth
  friend auto operator<=>(const Image&, const Image&) = default;
};

// Returns nullopt if the service follows no tag.
std::optional<Image> FollowedBy(const pb::Service& service);

// Returns whether the service should get this digest now. Returns false during an update, and if
// the service was rolled back from this digest.
bool IsDue(const pb::Service& service, const Image& image, std::string_view digest);

// Returns whether the registry's next answer is only recorded in option::kImageUpdatesTried, and
// not rolled out. That is so if the option holds the image's name. The migration of stored state
// writes the name, so that an upgrade rolls out no image.
bool SkipsNextDigest(const pb::Service& service, const Image& image);

// Pins the service to the digest, as an update by a client does. The previous specification gets
// the digest in option::kImageUpdatesTried, so that it is not tried again after a rollback.
void Pin(std::string_view digest, pb::Service* service);

}  // namespace swarm::image_updates
