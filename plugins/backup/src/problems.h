// Reports problems with backups. Threading: [any]; a pure function.
#pragma once

#include <vector>
#include "swarm/problems.h"

namespace swarm::backup {

// Adds a problem for each stack whose backups are overdue or have failed a verification, and one if
// the cluster is on standby: it was recovered from a backup, and waits for `swarmctl backup
// resume`.
void FindProblems(const View& view, WallTime now, std::vector<Problem>* out);

}  // namespace swarm::backup
