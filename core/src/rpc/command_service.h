// Tells swarmctl of the commands that the protocols of plugins describe.
#pragma once

#include <memory>

#include "swarm/rpc.h"

namespace swarm::rpc {

std::unique_ptr<Registration> ServeCommands(Router& router);

}  // namespace swarm::rpc
