// What the commands of the plugin gateway add to those of services and secrets.
#pragma once

#include <string>

#include "cli/command.h"

namespace swarm::ctl {

// Prints the warnings of `gateway ls` that begin so.
void WarnOfGateway(Invocation& run, const std::string& beginning);

}  // namespace swarm::ctl
