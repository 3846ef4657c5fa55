// Takes the owner of shared namespaces (model/namespaces.h) along when its joiner's data moves.
// Threading: [any].
#pragma once

#include "copies.h"

namespace swarm::local_volumes {

// Replaces the owners on other nodes whose joiners wait for these copies. The scheduler then puts
// each successor where the joiners' data is, provided that the copies are unlocked. An owner that
// could not run there keeps running.
Status BringOwnersTo(Transaction& tx, const Copies& copies, WallTime now);

}  // namespace swarm::local_volumes
