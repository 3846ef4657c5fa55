// How the tasks of a service are restarted and stopped. Threading: [any].
#pragma once

#include <chrono>
#include <cstdint>

#include "swarm/runtime.h"
#include "swarm/task.h"

namespace swarm::model {

inline constexpr std::chrono::seconds kDefaultGrace(10);
inline constexpr std::chrono::seconds kDefaultRestartDelay(5);
// How long an update waits for a task that was never healthy before it rolls back by itself. It
// equals the time that `stack deploy` waits by default.
inline constexpr std::chrono::minutes kTimeToBecomeHealthy(10);

// The restart policy with its defaults. Each user counts the restarts in its own history.
struct Restart {
  enum class When : std::uint8_t { kNever, kOnFailure, kAlways };

  When when = When::kAlways;
  Duration delay{};
  std::uint64_t max_attempts = 0;  // 0 means no limit
  Duration window{};               // 0 means that attempts never expire
  bool may_complete = false;       // the option swarm.may-complete
  bool runs_once = false;          // the option swarm.run-once

  // Whether a task that has ended in this state is restarted, if attempts are left. `has_exited`
  // says that its command has ended with an exit code, and was not lost or kept from starting.
  bool Follows(pb::TaskState end, bool has_exited = false) const {
    if (runs_once && has_exited) return false;
    if (end == pb::COMPLETE) return when == When::kAlways && !may_complete;
    return when != When::kNever;
  }
  // Whether an attempt of this age still counts.
  bool Counts(Duration age) const { return window == Duration::zero() || age < window; }
  bool AllowsAnother(std::uint64_t counted) const {
    return max_attempts == 0 || counted < max_attempts;
  }
  bool never() const { return when == When::kNever; }
  // Whether the policy may leave a failed task without a successor.
  bool limited() const { return never() || runs_once || max_attempts > 0; }
};

// This reads no labels, so `may_complete` and `runs_once` are false. Prefer Workload::restart().
Restart RestartOf(const pb::TaskSpec& task);

// Returns how long a task has between the stop signal and SIGKILL.
Duration GraceOf(const pb::ContainerSpec& container);
// Returns how long a replacement waits for the old task to stop while that task's node is up. The
// node needs some time beyond the grace period to kill the task and to report that.
Duration StopTimeoutOf(const pb::TaskSpec& task);

bool HasHealthCheck(const pb::TaskSpec& task);
// Whether an update is complete as soon as its last task is healthy. The result is false if the
// tasks have no health check, if the user has set the monitoring period, or if the user has changed
// how failures during that period are handled.
bool EndsWhenHealthy(const pb::TaskSpec& task, const pb::UpdateConfig& config);

}  // namespace swarm::model
