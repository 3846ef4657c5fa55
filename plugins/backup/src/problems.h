// Threading: [any]; a pure function.
#pragma once

#include <vector>
#include "swarm/problems.h"

namespace swarm::backup {

// Backups that are overdue or have failed a verification, by stack, and a standby.
void FindProblems(const View& view, WallTime now, std::vector<Problem>* out);

}  // namespace swarm::backup
