// Finds replicas that share a node while another node could take one of those replicas, as after an
// outage.
// Threading: [any]; pure functions.
#pragma once

#include <string>

#include "service_data/catalog.h"
#include "task_counts/tally.h"
#include "task_counts/verdict.h"

namespace swarm::task_counts {

// Returns "" if there is nothing to warn of. Unlike Judge in verdict.h, this function may read all
// nodes, so it is slower.
std::string SpreadWarning(const Verdict& verdict, const Tally& tally,
                          const service_data::Catalog& data, const View& view);

}  // namespace swarm::task_counts
