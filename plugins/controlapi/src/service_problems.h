// Turns the verdict on a service's health (lib/model/task-counts) into problems, with the command
// to run next.
#pragma once

#include <optional>
#include <string>

#include "leader_facts.h"
#include "model/service.h"
#include "service_advice.h"
#include "swarm/problems.h"
#include "swarm/store.h"
#include "task_counts/verdict.h"

namespace swarm::controlapi {

// Returns a problem with the subject, the name and the stack of the service.
Problem ProblemOf(const pb::Service& service, std::string key, std::string summary,
                  std::string detail);

// Returns whether the service is global and no node suits it.
inline bool RunsNowhere(const task_counts::Verdict& verdict) {
  return verdict.state == task_counts::State::kStopped && verdict.service->spec().has_global() &&
         !model::Of(*verdict.service).IsStopped();
}

void FindServiceProblems(const task_counts::Verdict& verdict,
                         const std::optional<Downtime>& downtime, const View& view,
                         const LeaderFacts& facts, WallTime now, ProblemList* out);
// `service` is as it was when the rollback began. `failed` may be null.
Problem ProblemOfRollback(const pb::Service& service, const TaskPtr& failed);

}  // namespace swarm::controlapi
