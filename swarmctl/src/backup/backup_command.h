// swarmctl cluster backup
#pragma once

#include "cli/command.h"

namespace swarm::ctl {

Command BackupCommand();

}  // namespace swarm::ctl
