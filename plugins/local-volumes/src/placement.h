// Chooses the nodes for a task so that it stays with its data. docs/reference/volumes.md states the
// rules for operators.
#pragma once

#include "constraint/affinity.h"
#include "tie_cache.h"

namespace swarm::local_volumes {

// Threading: [any].
constraint::Affinity AffinityToVolumes(const Task& task, const Reader& store, TieCache& cache);
// Implements PlacementAffinity::HomeOf: the node on which a running task belongs, so that the
// rebalancer can move it back there.
constraint::Affinity HomeOfTask(const Task& task, const Reader& store, TieCache& cache);
// Returns the message for a task that waits for `copy`, including what the user can do.
std::string WaitingText(const Reader& store, const Copy& copy);

// Predicts where data would place a new task of a service that may not be stored yet. The scheduler
// follows the same rules.
constraint::Affinity ForecastPlace(const Task& task, const pb::Service& service,
                                   const Reader& store, const Ties& ties);

}  // namespace swarm::local_volumes
