// Tracks which of a node's executors cannot run tasks, judging by their answers to Describe.
// Threading: [loop].
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>

#include "swarm/executor.h"
#include "swarm/log.h"
#include "swarm/runtime.h"

namespace swarm::agent {

class ExecutorHealth {
 public:
  // `patience` is how long an executor that has answered before may keep failing, as during a
  // restart, before it counts as unavailable.
  ExecutorHealth(Logger log, Duration patience) : log_(std::move(log)), patience_(patience) {}

  // Returns false if the executor has not yet answered the previous request.
  bool BeginAsking(const std::string& executor);
  void OnAnswer(const std::string& executor, const Result<pb::NodeDescription>& answer,
                SteadyTime now);

  // Returns whether an executor should be asked again soon.
  bool AnyFailing() const;
  bool IsUnavailable(const std::string& executor) const;
  // Replaces the engine labels that name the unavailable executors, and those that say what each
  // executor allows.
  void Describe(pb::NodeDescription* description) const;

 private:
  struct State {
    bool asking = false;
    bool answered = false;  // has answered at least once
    std::optional<SteadyTime> failing_since;
    std::string reason;  // why the executor is unavailable; empty if it is available
    // The executor's conditions::NodeFact::kOwnAllowance and kOwnOffers.
    std::string allowed;
    std::string offers;
  };

  const Logger log_;
  const Duration patience_;
  std::map<std::string, State> states_;
};

}  // namespace swarm::agent
