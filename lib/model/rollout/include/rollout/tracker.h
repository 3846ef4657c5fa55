// Follows one service over time, until it has converged or cannot.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <utility>

#include "rollout/convergence.h"
#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::rollout {

enum class Stage : unsigned char {
  kUnderWay,
  kMonitored,  // the tasks of an update have run for a while, and the manager still monitors them
  kReached,    // the service is complete at this moment
  kSettled,    // it has stayed so for a while, with the same tasks
};

class Tracker {
 public:
  explicit Tracker(Judge judge) : judge_(std::move(judge)) {}

  // A service that has been stuck for a while has `failed` set in the result.
  Progress Advance(const Observation& seen, SteadyTime now);
  Stage stage() const { return stage_; }
  // The next time after `now` at which the same observation means something else.
  std::optional<SteadyTime> Due(SteadyTime now) const;

 private:
  Judge judge_;
  Stage stage_ = Stage::kUnderWay;
  std::optional<SteadyTime> fails_at_;
  std::optional<SteadyTime> settles_at_;
  std::set<std::string> running_;  // the IDs of the tasks with which it is complete
};

// The progress in one line, with the first trouble and the first activity.
std::string StatusLine(const Progress& progress);

// The verdict also knows the failures from before the wait. For a service that has settled, this
// returns an error if it has not converged after all, or else what to say of it, or "".
Result<std::string> ConfirmSettled(const pb::Service& service, const task_counts::Verdict& verdict);
// Without a failed task, the verdict adds nothing.
bool HasFailedTask(const Observation& seen);

Status NotConverged(const std::string& service, const std::string& why);
Status RemovedMeanwhile(const std::string& service);

}  // namespace swarm::rollout
