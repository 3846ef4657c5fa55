// Works around the faults of buildah, and so of podman, by changes to a copy of the Dockerfile.
#pragma once

#include <string>

#include "convert/stack.h"

namespace swarm::ctl {

struct AdaptedDockerfile {
  std::string text;
  // Hints for the error of a failed build, on features that older buildah versions lack. Each hint
  // begins with a line break.
  std::string hints;
  // The image on which the result is built. Empty if a later stage uses the same base image,
  // because that stage may pull it for another platform.
  std::string base;
};

// Adapts the Dockerfile `text`. `foreign_platform` is the target platform, or empty if the build is
// for this machine. The function reads the timestamps of mounted files.
AdaptedDockerfile AdaptToBuildah(const std::string& text, const convert::Build& build,
                                 const std::string& foreign_platform);

}  // namespace swarm::ctl
