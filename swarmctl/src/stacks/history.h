// The commands `swarmctl stack history` and `swarmctl stack watch`.
#pragma once

#include <string>

#include "cli/command.h"
#include "manager/releases.h"

namespace swarm::ctl {

// Like ListReleases, but a stack without releases is an error.
Result<Releases> HistoryOf(Client& client, const std::string& stack);

Command StackHistoryCommand();
Command StackWatchCommand();

}  // namespace swarm::ctl
