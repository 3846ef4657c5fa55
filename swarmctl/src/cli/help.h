// The texts that explain commands: the help, the usage line, and suggestions for an unknown
// command. A `path` is the list of commands from the root, as FindCommand returns it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/command.h"

namespace swarm::ctl {

// Returns the usage line and a pointer to --help. It is printed after an error, and is short so
// that the error stays on the screen.
std::string UsageHint(const std::vector<const Command*>& path);
std::string HelpText(const std::vector<const Command*>& path, const std::vector<FlagSpec>& global);
// Returns `unknown command "x" for "swarmctl service"`, followed by any suggestions.
// `otherwise` is appended unless the name is a known habit from another tool.
std::string UnknownCommandText(const std::vector<const Command*>& path, std::string_view name,
                               const std::string& otherwise);
// For a line whose flags were refused: says what `stack` takes in place of Compose's -f and -p.
// Empty, or begins with a line break.
std::string ComposeFlagHint(const std::vector<const Command*>& path,
                            const std::vector<std::string>& words);
// Returns the global flags without the names and letters that a command's own flags hide.
std::vector<FlagSpec> UnshadowedFlags(std::vector<FlagSpec> global,
                                      const std::vector<FlagSpec>& own);

}  // namespace swarm::ctl
