// Has a builder of the machine build an image, and brings the image to the cluster or a registry.
// What the builder prints goes to standard error.
#pragma once

#include <string>
#include <vector>

#include "builder/command_lines.h"
#include "registry/lookup.h"

namespace swarm::ctl {

// --builder.
FlagSpec BuilderFlag();
// Returns the builder that --builder names, or else the first that works. The error says what to
// install.
Result<Builder> FindBuilder(Invocation& run);

// Checks that the build's files exist and that the builder can do what it asks for. Returns the
// build as BuildImage takes it. `subject` begins each warning.
Result<convert::Build> PrepareBuild(Invocation& run, Builder builder, convert::Build build,
                                    const std::string& subject);

struct BuiltImage {
  std::string id;  // the builder's, in hexadecimal digits
  ImagePlatform platform;
  // Set if the base image has another architecture. buildah labels the result as it was told.
  std::string wrong_base = {};
};
Result<BuiltImage> BuildImage(Invocation& run, Builder builder, const convert::Build& build,
                              const std::string& name);

// `ids` has an image for each platform. Both return the digest of the whole.
Result<std::string> LoadImage(Invocation& run, Builder builder, const std::vector<std::string>& ids,
                              const std::string& name);
Result<std::string> PushImage(Invocation& run, Builder builder, const std::vector<std::string>& ids,
                              const std::string& name);

}  // namespace swarm::ctl
