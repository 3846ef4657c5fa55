// Reports releases that have been under way for long, such as one whose migration hangs.
#pragma once

#include "swarm/problems.h"

namespace swarm::releases {

void FindSlowReleases(const View& view, WallTime now, std::vector<Problem>* out);

}  // namespace swarm::releases
