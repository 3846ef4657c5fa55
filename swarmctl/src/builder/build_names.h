// The names of built images. Each build gets its own tag, so that a later build does not take the
// name of an image that a rollback needs, and no build hides a registry's image.
#pragma once

#include <string>

namespace swarm::ctl {

// The label of a pushed image. Its value is the name that the image was built for.
inline constexpr const char* kBuiltAsLabel = "swarmd.built-as";

// Returns "shop:1-build-4f1c0a9be6d2" for "shop:1", and "shop:build-4f1c0a9be6d2" for
// "shop:latest". `name` must have a tag. `id` is the builder's image ID, in hexadecimal digits.
std::string BuildName(const std::string& name, const std::string& id);
// Returns "shop:1-run.build-4f1c0a9be6d2" for "shop:1". Such a build serves one command, and is no
// build of `name`, so no deployment takes it.
std::string OneOffBuildName(const std::string& name, const std::string& id);
bool IsOneOffBuild(const std::string& image);
// Returns the ID's digits in a name made by BuildName or OneOffBuildName, which may be followed by
// a digest. Returns "" for any other name.
std::string BuildIdIn(const std::string& image);
// Returns whether `image` is a name that BuildName makes for `name`.
bool IsBuildOf(const std::string& image, const std::string& name);

// Whether the name begins with a registry's host. "team/app" does not, "docker.io/team/app" does.
bool NamesRegistry(const std::string& image);

}  // namespace swarm::ctl
