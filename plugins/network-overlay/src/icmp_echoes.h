// Echo requests as `ping` sends them, from the switch (the network namespace that carries the
// tasks' traffic, see switch.h).
#pragma once

#include <memory>

#include "reach.h"
#include "swarm/function.h"
#include "swarm/status.h"

namespace swarm::network_overlay {

// `in_switch` runs its argument in the switch's namespace and waits for it, like Switch::InSwitch.
Result<std::unique_ptr<Echoes>> OpenIcmpEchoes(Function<Status(Function<void()>)> in_switch);

}  // namespace swarm::network_overlay
