// Lets a command add itself to swarmctl from its own source file:
//
//   const RegisteredCommand kRetireCommand(NodeRetireCommand, {.group = "node"});
#pragma once

#include <string_view>

#include "cli/command.h"

namespace swarm::ctl {

struct CommandPlace {
  // The top-level command that gets this command as a child. Empty for a top-level command.
  std::string_view group = {};
  // A heading in the parent's help. The command is listed there after the parent's own commands.
  std::string_view section = {};
};

// Define it as a constant at namespace scope. The source file must not be part of a static library,
// because a linker leaves out the members that nothing refers to.
class RegisteredCommand {
 public:
  explicit RegisteredCommand(Command (*make)(), CommandPlace place = {});
};

// Adds the commands in alphabetical order, so the result does not depend on the order of linking.
void AddRegisteredCommands(Command& root);

}  // namespace swarm::ctl
