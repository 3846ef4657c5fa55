// Builds an image with a builder that is installed on this machine, and loads the image into the
// cluster or pushes it to a registry. The builder's output goes to standard error.
#pragma once

#include <string>
#include <vector>

#include "builder/command_lines.h"
#include "registry/lookup.h"

namespace swarm::ctl {

// Returns the flag --builder.
FlagSpec BuilderFlag();
// Returns the builder that --builder names, or else the first that works. The error says what to
// install.
Result<Builder> FindBuilder(Invocation& run);

// Checks that the build's files exist and that the builder supports the build's options. Returns
// the build in the form that BuildImage takes. Each warning begins with `subject`.
Result<convert::Build> PrepareBuild(Invocation& run, Builder builder, convert::Build build,
                                    const std::string& subject);

struct BuiltImage {
  std::string id;  // the builder's image ID, in hexadecimal digits
  ImagePlatform platform;
  // The base image's name, if it has the wrong architecture. buildah labels the result with the
  // requested platform regardless.
  std::string wrong_base = {};
};
// Builds the image into the builder's own image store, under `name`.
Result<BuiltImage> BuildImage(Invocation& run, Builder builder, const convert::Build& build,
                              const std::string& name);

// `ids` has one image ID per platform. Both functions return the digest that covers all platforms.
Result<std::string> LoadImage(Invocation& run, Builder builder, const std::vector<std::string>& ids,
                              const std::string& name);
Result<std::string> PushImage(Invocation& run, Builder builder, const std::vector<std::string>& ids,
                              const std::string& name);

}  // namespace swarm::ctl
