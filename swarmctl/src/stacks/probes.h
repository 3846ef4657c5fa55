// Validates a service with SwarmKit's calls, for a Docker Engine or a very large deployment.
#pragma once

#include "manager/client.h"
#include "stacks/plan.h"
#include "swarm/status.h"

namespace swarm::ctl {

// Sends a write that is built to fail only at the manager's last check: a creation that refers to
// an impossible secret, or an update with a version that no object has. Returns any other refusal,
// because the real write would get it too.
Status ProbeStep(Client& client, const ServiceStep& step);

}  // namespace swarm::ctl
