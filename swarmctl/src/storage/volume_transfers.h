// The work of `swarmctl volume move`, which the commands that empty a node use too.
#pragma once

#include "cli/command.h"
#include "storage/local_volumes.h"

namespace swarm::ctl {

// Has the leader move the volume, and prints the progress and the result. The leader also moves the
// other volumes of the same tasks.
Status MoveLocalVolume(Invocation& run, const swarmd::v1::MoveLocalVolumeRequest& request);

}  // namespace swarm::ctl
