// Simulates a reboot by killing all processes that this command has started, directly or not.
#pragma once

#include <set>

namespace swarm::conformance {

// Forks, and returns only in the child. Call it before any thread exists. The parent adopts
// orphaned descendants, so that they can be found, and exits with the child's exit code.
void AdoptOrphans();

// Kills all descendants of the parent process that AdoptOrphans has left, except this process. No
// descendant can observe another's exit. Waits until they are gone, and returns their pids.
std::set<int> KillOtherDescendants();

}  // namespace swarm::conformance
