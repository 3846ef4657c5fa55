// swarmctl as a function, so that tests run it in their own process.
#pragma once

#include <string>
#include <vector>

#include "cli/command.h"
#include "cli/environment.h"

namespace swarm::ctl {

struct Outcome {
  int exit_code = 0;
  std::string out;
  std::string err;
};

inline constexpr int kFailure = 255;

// Without the described commands, whose descriptors take time to build.
Command CompiledCommands(const std::string& program);
// Returns all commands that swarmctl knows without a cluster. `program` is the root's name.
Command RootCommand(const std::string& program);

// The flags that every command has.
std::vector<FlagSpec> GlobalFlags(const Environment& environment);

// `arguments`: without the program's name.
Outcome RunCtl(std::vector<std::string> arguments, const Environment& environment);

}  // namespace swarm::ctl
