// What `swarmctl init --from` needs of the commands of the plugin backup.
#pragma once

#include <vector>

#include "cli/command.h"
#include "swarmd/v1/backup.pb.h"

namespace swarm::ctl {

std::vector<FlagSpec> RecoveryFlags();
Result<swarmd::v1::RecoverySource> RecoverySourceOf(Invocation& run);
// Shows the progress until images and volumes were tried once, and says what to do next.
Status AwaitRecovery(Invocation& run);

}  // namespace swarm::ctl
