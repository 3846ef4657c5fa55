// The local volumes of a node that is drained, is removed or leaves.
#pragma once

#include <vector>

#include "cli/command.h"
#include "storage/local_volumes.h"

namespace swarm::ctl {

// Moves the volumes of services to other nodes. After an error, the node must not be drained.
Status MoveVolumesAway(Invocation& run, const pb::Node& node);

// These two only warn if they get no answer. The second asks the node behind the socket, which may
// be a worker.
std::vector<LocalVolume> DataOnNode(Invocation& run, const pb::Node& node, bool refresh);
std::vector<LocalVolume> DataOnThisNode(Invocation& run);

// These name the data on standard error, and say what to do about it.
void WarnOfDrainedData(Invocation& run, const pb::Node& node);
void WarnOfRemovedData(Invocation& run, const std::vector<LocalVolume>& copies);
void WarnOfDataAfterLeave(Invocation& run, const std::vector<LocalVolume>& copies);

}  // namespace swarm::ctl
