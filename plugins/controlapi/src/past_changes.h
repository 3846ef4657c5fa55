// What an entry of the log changed, for clients that resume a watch.
#pragma once

#include <string_view>
#include <vector>

#include "swarm/consensus.h"
#include "swarm/store.h"

namespace swarm::controlapi {

// `entry`: a serialised InternalRaftRequest. Changes that this build does not know are left out, as
// they are in the store. What the objects were before is not in the log.
std::vector<Event> EventsOf(std::string_view entry);

// Calls `done` with the oldest version that a watch can be resumed from. `newest` is one.
void FindOldest(Consensus& consensus, Index newest, Function<void(Index)> done);

}  // namespace swarm::controlapi
