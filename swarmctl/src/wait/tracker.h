// Follows one service over time, until it has converged or cannot.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <utility>

#include "swarm/runtime.h"
#include "swarm/status.h"
#include "wait/convergence.h"

namespace swarm::ctl {

enum class Stage : unsigned char {
  kUnderWay,
  kReached,  // the service is complete at this moment
  kSettled,  // it has stayed so for a while, with the same tasks
};

class Tracker {
 public:
  explicit Tracker(Judge judge) : judge_(std::move(judge)) {}

  // A service that has been stuck for a while has `failed` set in the result.
  Progress Advance(const Observation& seen, SteadyTime now);
  Stage stage() const { return stage_; }

 private:
  Judge judge_;
  Stage stage_ = Stage::kUnderWay;
  std::optional<SteadyTime> stuck_since_;
  std::optional<SteadyTime> reached_since_;
  std::set<std::string> running_;  // the IDs of the tasks with which it is complete
};

// The progress in one line, with the first trouble and the first activity.
std::string StatusLine(const Progress& progress);

Status NotConverged(const std::string& service, const std::string& why);
Status RemovedMeanwhile(const std::string& service);

}  // namespace swarm::ctl
