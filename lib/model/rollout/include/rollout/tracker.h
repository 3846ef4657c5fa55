// Waits for one service: follows its health verdict (task_counts/verdict.h) over time, until the
// service has converged or failed.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "rollout/convergence.h"
#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::rollout {

enum class Stage : unsigned char {
  kUnderWay,
  kMonitored,  // the tasks of an update have run for a while, and the manager still monitors them
  kReached,    // the service has reached its desired state at this moment
  kSettled,    // the service has stayed in that state for a while, with the same tasks
};

// What the command has requested. With kSpec, a rollback of the service counts as a failure.
enum class Aim : unsigned char { kSpec, kRollback };

class Tracker {
 public:
  struct Options {
    Aim aim = Aim::kSpec;
    // The wait fails once a slot has failed this many times and does not run. 0 means no limit.
    std::uint64_t most_failures = 0;
    bool fresh = false;  // the tasks are new, so failures before the wait count too
    // The version of the service's specification, set only if the command did not change the
    // service. The outcome of an earlier update then does not count as a failure of the command.
    std::optional<std::uint64_t> unchanged_version = std::nullopt;
    // Whether to monitor the tasks of an update that the manager ends as soon as they are healthy.
    bool monitors = false;
  };

  explicit Tracker(Options options) : options_(options), counts_failures_(options.fresh) {}

  // Timers use `now`. The verdict uses `date`, for the age of failures.
  void Advance(const Observation& seen, SteadyTime now, WallTime date);

  // These describe the last observation.
  Stage stage() const { return stage_; }
  const Progress& progress() const { return progress_; }
  // Returns why the service will not converge, or "".
  const std::string& failure() const { return failure_; }
  // Returns a note for the user about a service that has converged, or "".
  const std::string& note() const { return note_; }
  // Returns the next time after `now` at which the same observation would give another result.
  std::optional<SteadyTime> Due(SteadyTime now) const;

 private:
  void CountFailures(const Observation& seen, const Slots& slots);
  void CheckUpdateStatus(const pb::Service& service, const task_counts::Verdict& verdict);

  Options options_;
  bool counts_failures_;
  std::set<std::string> known_failures_;           // the IDs of tasks
  std::map<std::string, std::uint64_t> failures_;  // by slot
  std::string latest_failure_;                     // "web.1: exit code 1"
  std::optional<SteadyTime> fails_at_;
  std::optional<SteadyTime> settles_at_;
  // The IDs of the running tasks. A change of this set restarts the timer `settles_at_`.
  std::set<std::string> running_;
  Stage stage_ = Stage::kUnderWay;
  Progress progress_;
  std::string failure_;
  std::string note_;
};

// Returns the progress in one line, with the first problem and the first activity.
std::string StatusLine(const Progress& progress);

Status NotConverged(const std::string& service, const std::string& why);
Status RemovedMeanwhile(const std::string& service);

}  // namespace swarm::rollout
