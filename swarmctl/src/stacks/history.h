// The releases of a stack, as `swarmctl stack history` and `swarmctl stack rollback` read them.
#pragma once

#include <string>

#include "manager/releases.h"

namespace swarm::ctl {

// Like ListReleases, but a stack without releases is an error.
Result<Releases> HistoryOf(Client& client, const std::string& stack);

}  // namespace swarm::ctl
