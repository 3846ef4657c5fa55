// The command lines of the builders. These functions run nothing.
#pragma once

#include <string>
#include <vector>

#include "cli/programs.h"
#include "convert/stack.h"

namespace swarm::ctl {

// kDocker is Docker's client without the plugin buildx.
enum class Builder : unsigned char { kDocker, kBuildx, kPodman, kBuildah };

std::string ProgramOf(Builder builder);
inline bool IsDocker(Builder builder) { return ProgramOf(builder) == "docker"; }

// Builds the image under `name`. `build.dockerfile` is passed as it is, and only the first of
// `build.platforms`.
Program BuildCommand(Builder builder, const convert::Build& build, const std::string& name);
// Prints the image's ID, operating system and architecture, separated by spaces.
Program InspectCommand(Builder builder, const std::string& name);
// Writes the image to standard output, as an archive.
Program SaveCommand(Builder builder, const std::string& id);
// These push the image as `name`. The last digest that the last one prints is the registry's.
std::vector<Program> PushCommands(Builder builder, const std::string& id, const std::string& name);
// The same for an index of the images with these IDs. The first removes what an earlier run has
// left, and may fail.
std::vector<Program> PushIndexCommands(Builder builder, const std::vector<std::string>& ids,
                                       const std::string& name);

}  // namespace swarm::ctl
