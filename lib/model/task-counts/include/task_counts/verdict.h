// Whether a service is healthy, and if not, why. Every view of a service's state shows this
// verdict, and releases and --wait follow it.
// Threading: [any]; pure functions.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "swarm/runtime.h"
#include "swarm/store.h"

namespace swarm::task_counts {

class Tally;

// Ordered from worst to best.
enum class State : unsigned char {
  kFailing,   // tasks find no node, have failed without a running successor, or keep crashing
  kPaused,    // an update or a rollback has stopped halfway
  kDegraded,  // a task runs without the data that it had on another node
  // An update or a rollback is running, or the orchestrator has not yet noticed the new definition.
  kUpdating,
  kStarting,
  kRunning,  // all wanted tasks run, or a job is running
  kComplete,
  kStopped,  // no task is wanted. A global service is in this state until it has its first task
};
// Returns "failing", "paused" and so on.
const char* StateName(State state);
std::optional<State> StateNamed(std::string_view name);
inline bool NeedsAttention(State state) { return state <= State::kDegraded; }

struct Counts {
  std::uint64_t running = 0;    // tasks that run on nodes that are not down
  std::uint64_t outdated = 0;   // tasks that run an earlier definition and are not yet told to stop
  std::uint64_t waiting = 0;    // tasks that are wanted but do not run yet
  std::uint64_t wanted = 0;     // the tasks that should run, or for a job should complete
  std::uint64_t completed = 0;  // tasks of a job's present run, or slots that completed for good
  std::uint64_t missing = 0;    // tasks that should run but do not; 0 for a job

  friend bool operator==(const Counts&, const Counts&) = default;
};

struct Verdict {
  std::shared_ptr<const pb::Service> service;  // as it was judged
  State state = State::kRunning;
  // Set if the state needs attention. It contains no values of environment variables, so viewers
  // may read it.
  std::string reason = {};
  // The beginning of `reason` if that is a crash loop, such as "keeps crashing (exit code 1)".
  std::string crash_loop = {};
  Counts counts = {};
  // The task that `reason` is about, or else the first task that failed in the last update, which
  // may have been rolled back since. Null if there is no such task.
  TaskPtr task = nullptr;

  // The remaining fields tell a waiting command whether to keep waiting. `progress` is the state
  // that the service would have if its failures were ignored.
  State progress = State::kRunning;
  TaskPtr given_up = nullptr;  // the last task of a slot that the restart policy leaves empty
  TaskPtr unready = nullptr;   // a task that is alive, but unhealthy or with its port closed
};

// Returns the verdict on the service's health. It examines only the slots of the few newest
// failures, however many tasks the service has. `view` must provide the nodes, and the tasks by
// slot and by node.
Verdict Judge(std::shared_ptr<const pb::Service> service, const Tally& tally, const View& view,
              WallTime now);

// Whether the task has failed or was rejected, or has exited with 0 although it was meant to keep
// running.
bool HasFailed(const Task& task);
bool HasFailed(const pb::Task& task);
// The reason shown for a task that has exited with 0, and so has no error.
inline constexpr const char* kEndsUnasked = "its command exits with code 0 instead of staying up";

}  // namespace swarm::task_counts
