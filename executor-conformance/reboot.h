// Simulates a reboot by killing all processes that this command has started, directly or not.
#pragma once

#include <set>

namespace swarm::conformance {

// Forks, and returns only in the child. Call it before any thread exists. The parent adopts
// orphaned descendants, so that they can be found, and exits with the child's exit code.
void AdoptOrphans();

// Kills all of that parent's descendants except this process, in such a way that none can observe
// another's exit. Waits until they are gone. Returns their pids.
std::set<int> KillOtherDescendants();

}  // namespace swarm::conformance
