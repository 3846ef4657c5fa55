// What the commands of the plugin gateway add to those of services and secrets.
#pragma once

#include <string>

#include "cli/command.h"

namespace swarm::ctl {

// Prints the warnings of `gateway ls` about that secret, or without one those about the proxies.
void WarnOfGateway(Invocation& run, const std::string& secret_name = "");

}  // namespace swarm::ctl
