// The machine's clock that never goes back.
#pragma once

#include "swarm/runtime.h"

namespace swarm::runtime {

SteadyTime SteadyNow();

}  // namespace swarm::runtime
