// What `docker info` says of several engines.
#pragma once

#include "engines.h"
#include "json_message.h"

namespace swarm::dockerapi {

// As one engine's answer to /info: sums, and a row for each engine in DriverStatus, which clients
// print. Warnings name the engines that cannot be used. [blocking]
Json InfoOfAll(Engines& engines);

}  // namespace swarm::dockerapi
