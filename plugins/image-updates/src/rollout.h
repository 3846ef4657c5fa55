// Which services follow a tag, and how they get a new image. Pure.
#pragma once

#include <compare>
#include <optional>
#include <string>
#include <string_view>

#include "swarmkit/v1/objects.pb.h"

namespace swarm::image_updates {

namespace pb = ::docker::swarmkit::v1;

// On a service: "true".
inline constexpr const char* kLabel = "swarm.image-updates";
// On the specification before a rollout: the digest that was rolled out. If the service goes back
// to that specification, the digest is not tried again. After a switch of the defaults it has the
// image's name, until the registry has said which digest that is.
inline constexpr const char* kTriedLabel = "swarm.image-updates.tried";

// What a registry is asked, for all services that say the same.
struct Image {
  std::string name;  // as in the service, without its digest: "app:v1"
  std::string auth;  // PullOptions.registry_auth
  friend auto operator<=>(const Image&, const Image&) = default;
};

// Nothing if the service follows no tag.
std::optional<Image> FollowedBy(const pb::Service& service);

// Whether the service is to get the image with this digest now. It is not while an update is under
// way, nor if it went back from it.
bool IsDue(const pb::Service& service, const Image& image, std::string_view digest);

// Whether the registry's next answer is to be noted, and not rolled out.
bool IsSpared(const pb::Service& service, const Image& image);

// Pins the service to the digest, as an update by a client does.
void Pin(std::string_view digest, pb::Service* service);

}  // namespace swarm::image_updates
