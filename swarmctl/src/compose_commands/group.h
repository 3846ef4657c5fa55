// What the commands of `swarmctl compose` share. Each of them translates one of Docker Compose's
// command lines to what `stack` and `service` do, and registers itself with kComposePlace.
#pragma once

#include <string>
#include <vector>

#include "cli/command.h"
#include "cli/registration.h"

namespace swarm::ctl {

inline constexpr CommandPlace kComposePlace = {.group = "compose"};

// Refuses the values of the group's flags that no verb supports.
Status CheckComposeFlags(const Flags& flags);

// Runs another command of swarmctl, such as {"stack", "deploy"}, with the flags and arguments in
// `words`. That command inherits the connection and the project's flags, and prints through `run`.
Status RunAs(Invocation& run, const std::vector<std::string>& command,
             std::vector<std::string> words);

}  // namespace swarm::ctl
