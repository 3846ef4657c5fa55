// The names of built images. Each build gets a tag of its own, so that a later one does not take
// the name of the image that a rollback needs, and none hides a registry's image.
#pragma once

#include <string>

namespace swarm::ctl {

// The label of a pushed image. Its value is the name that the image was built for.
inline constexpr const char* kBuiltAsLabel = "swarmd.built-as";

// "shop:1-build-4f1c0a9be6d2" for "shop:1", and "shop:build-4f1c0a9be6d2" for "shop:latest". `name`
// has a tag, and `id` is the builder's ID of the image, in hexadecimal digits.
std::string BuildName(const std::string& name, const std::string& id);
// The digits of the ID in such a name, which may have a digest. Empty for any other name.
std::string BuildIdIn(const std::string& image);
// Whether `image` is such a name for `name`.
bool IsBuildOf(const std::string& image, const std::string& name);

// Whether the name begins with a registry's host. "team/app" does not, "docker.io/team/app" does.
bool NamesRegistry(const std::string& image);

}  // namespace swarm::ctl
