// In which order nodes are restarted, and when one must not be.
#pragma once

#include <vector>
#include "manager/client.h"

namespace swarm::ctl {

// Nodes that are down come first, because an earlier run may have failed there. Then come workers,
// other managers, and the leader.
void SortForUpgrade(std::vector<pb::Node>& nodes);

// Fails if the managers would lose their majority while this node restarts. One or two managers
// always do, so they only have to be complete.
Status CheckMajorityWithout(const pb::Node& node, const std::vector<pb::Node>& all);

}  // namespace swarm::ctl
