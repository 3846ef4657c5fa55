// The commands that read the audit log.
#pragma once

#include "cli/command.h"

namespace swarm::ctl {

// `service history`.
Command ServiceHistoryCommand();

}  // namespace swarm::ctl
