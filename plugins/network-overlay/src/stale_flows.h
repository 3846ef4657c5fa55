// The kernel translates a flow as the rules were at its first packet, and a flow of UDP lasts as
// long as its sender goes on. So flows that the rules would now treat otherwise are deleted.
#pragma once

#include <vector>

#include "balancing.h"
#include "swarm/status.h"

namespace swarm::network_overlay {

// On the host, which is the namespace of the calling thread. `services`: all that are published.
Status ForgetStaleFlows(const Uplink& uplink, const std::vector<PublishedService>& services);

}  // namespace swarm::network_overlay
