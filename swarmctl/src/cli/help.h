// The texts that explain commands: the help, the usage line, and suggestions for an unknown
// command. A `path` is the list of commands from the root, as FindCommand returns it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/command.h"

namespace swarm::ctl {

// The usage line, and how to see the rest: short enough to leave the error above it on the screen.
std::string UsageHint(const std::vector<const Command*>& path);
std::string HelpText(const std::vector<const Command*>& path, const std::vector<FlagSpec>& global);
// `unknown command "x" for "swarmctl service"`, and what may have been meant.
std::string UnknownCommandText(const std::vector<const Command*>& path, std::string_view name);

}  // namespace swarm::ctl
