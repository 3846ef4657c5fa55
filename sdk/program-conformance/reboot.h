// What a reboot does to the processes that this command has started, directly or not.
#pragma once

#include <set>

namespace swarm::conformance {

// Call it before any thread exists. Only a child returns. This process adopts the orphans among its
// descendants, so that they can be found, and ends with the child's exit code.
void AdoptOrphans();

// Kills them so that none sees another one's end, and waits until they are gone. Returns their IDs.
std::set<int> KillOtherDescendants();

}  // namespace swarm::conformance
