// The steps of `swarmctl init --from`, which restores a cluster from a repository of backups.
#pragma once

#include <vector>

#include "cli/command.h"
#include "swarmd/v1/backup.pb.h"

namespace swarm::ctl {

std::vector<FlagSpec> RecoveryFlags();
Result<swarmd::v1::RecoverySource> RecoverySourceOf(Invocation& run);
// Shows the progress until each image and volume has had one restore attempt, then prints the next
// steps.
Status AwaitRecovery(Invocation& run);

}  // namespace swarm::ctl
