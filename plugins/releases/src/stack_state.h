// Reads the state of a stack from the leader's store, for rollouts.
// Threading: [any]; pure functions.
#pragma once

#include <optional>
#include <string>

#include "recorder.h"
#include "rollout/convergence.h"
#include "validation/writes.h"

namespace swarm::releases {

// Returns nullopt if the stack has no such service.
std::optional<rollout::Observation> ObserveService(const Reader& store, const std::string& stack,
                                                   const std::string& id);

// Returns whether the recorder has caught up with the store. It may lag, because a write is
// answered before its event arrives.
bool HasSeenAllWrites(const Recorder& recorder, const Reader& store);
// Returns whether the stack's services are unchanged since the plan was made.
bool IsCurrent(const api::ReleasePlan& plan, const Recorder& recorder);

// Returns the stored releases, followed by the recorder's newest release.
rollout::Releases ReleasesOf(const Recorder& recorder, const Reader& store);

struct PlannedRollback {
  api::ReleasePlan plan;
  api::RolloutProgress remarks;  // what swarmctl would print before the first write
  validation::Request writes;
};
Result<PlannedRollback> PlanStackRollback(const api::Release& target, const Recorder& recorder,
                                          const rollout::TagDigests& tags, const Reader& store);

}  // namespace swarm::releases
