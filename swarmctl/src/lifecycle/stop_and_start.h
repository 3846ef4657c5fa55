// Stops, starts, restarts and signals deployed services. None of this makes a release.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "cli/command.h"
#include "lifecycle/dependencies.h"

namespace swarm::ctl {

// The key of the flag that replaces the grace period, in seconds.
inline constexpr const char* kStopTimeoutKey = "stop-timeout";
FlagSpec StopTimeoutFlag(const char* name);

// The flags `dry-run` and kStopTimeoutKey apply to all functions here.
// `word` is Compose's, such as "Stopping" or "Stopped".
using LifecycleReport = std::function<void(const pb::Service& service, std::string_view word)>;

// Gives the service's tasks the grace period of the flag, if there is one.
Status ApplyStopTimeout(Invocation& run, const pb::Service& service);

// Stops a service after its dependants, and returns when all tasks have ended.
Status StopServices(Invocation& run, const std::vector<pb::Service>& services,
                    const Dependencies& dependencies, const LifecycleReport& report);

struct StartWait {
  bool until_healthy = false;  // otherwise until the commands of the tasks have started
  std::optional<Duration> limit = {};
};
// Starts a service after its dependencies, and runs again what has exited. A `pre_start` step runs
// only if its service runs nowhere.
Status StartServices(Invocation& run, std::vector<pb::Service> services,
                     const Dependencies& dependencies, const LifecycleReport& report,
                     const StartWait& wait = {});

// Replaces the tasks as the update policy says, or starts a stopped service. Runs no `pre_start`
// step.
Status RestartInOrder(Invocation& run, std::vector<pb::Service> services,
                      const LifecycleReport& report);

// Removes the jobs that wait for their schedule, because a restart would be an extra run.
void DropScheduledJobs(std::vector<pb::Service>* services);

// Sends the signal to the main process of each task. A service that it ends is then stopped.
// Returns whether any task was running.
Result<bool> SignalServices(Invocation& run, const std::vector<pb::Service>& services, int signal,
                            const LifecycleReport& report);

}  // namespace swarm::ctl
