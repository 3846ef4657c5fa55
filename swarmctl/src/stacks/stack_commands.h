// Reads the Compose files of the current folder, for `swarmctl stack` and other commands.
#pragma once

#include <string>
#include <vector>

#include "cli/command.h"
#include "compose/project.h"
#include "convert/stack.h"

namespace swarm::ctl {

// The flags that SourcesOf reads.
std::vector<FlagSpec> ComposeFileFlags();
// Returns the Compose files, variable files and profiles that the flags select. The result keeps a
// reference to `run`. Its `name` is empty unless `swarmctl compose` was given one.
compose::Sources SourcesOf(Invocation& run);
// The same for a command that only shows the files, and so can do without the stored variables.
compose::Sources OfflineSourcesOf(Invocation& run);
// Like compose::ReadProject, but the error is ready for output: what comes from the files is
// escaped, and an error of the cluster keeps its lines. Only a missing project is NotFound.
Result<compose::Project> ReadProjectOf(compose::Sources sources);
// Converts the project, and prints its warnings.
Result<convert::Stack> ConvertProject(Invocation& run, const compose::Project& project);

// The name under which `stack deploy` would deploy the current folder.
Result<std::string> StackOfFolder(Invocation& run);
// The command's only argument, or else StackOfFolder.
Result<std::string> StackArgument(Invocation& run, const std::string& command);

}  // namespace swarm::ctl
