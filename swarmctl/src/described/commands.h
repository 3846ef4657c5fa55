// Commands that .proto files describe: see docs/plugin-protocol.md. A description from the cluster
// is not trusted: it can neither replace a command or a flag, nor send control characters to the
// terminal.
#pragma once

#include <string>
#include <vector>

#include "cli/command.h"

namespace swarm::ctl::described {

// Adds the commands of the .proto files that swarmctl was built with. A command may join a group
// that is written in C++.
void AddShippedCommands(Command& root);
// Adds the commands of the cluster's plugins. `descriptions` is a serialized ListCommandsResponse.
// Returns a warning for each file or group of commands that was left out.
std::vector<std::string> AddClusterCommands(Command& root, const std::string& descriptions);

// Asks the leader, and caches the answer for the managers at `socket`.
Result<std::string> FetchDescriptions(Client& client, const Environment& environment,
                                      const std::string& socket);
// Returns the cached descriptions, for help and completion, or "" if there are none.
std::string CachedDescriptions(const Environment& environment, const std::string& socket);

}  // namespace swarm::ctl::described
