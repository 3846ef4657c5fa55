// Checks a service with a leader that has no call for validations.
#pragma once

#include "manager/client.h"
#include "stacks/plan.h"
#include "swarm/status.h"

namespace swarm::ctl {

// Sends a write that every manager must refuse in its last check: a creation that refers to a
// secret which cannot exist, or an update with a version that no object has. It returns any other
// refusal, which the real write would get too.
Status ProbeStep(Client& client, const ServiceStep& step);

}  // namespace swarm::ctl
