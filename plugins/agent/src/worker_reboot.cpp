// The part of Worker that stops tasks at the machine's shutdown, and handles them after a reboot.
#include <algorithm>
#include <chrono>
#include <string>

#include "conditions/reboot.h"
#include "model/hooks.h"
#include "model/service.h"
#include "swarm/task.h"
#include "worker.h"

namespace swarm::agent {
namespace {

// The time that a task gets beyond its grace period, to leave the load balancers and be killed.
constexpr Duration kShutdownMargin = std::chrono::seconds(30);
// No task delays the shutdown of its machine for longer, whatever its service asks for.
constexpr Duration kLongestGraceAtShutdown = std::chrono::hours(24);

}  // namespace

Duration Worker::StopAll() {
  shutdown_began_ = parts_.clock.SteadyNow();
  Duration longest{};
  for (auto& [id, entry] : tasks_) {
    if (!entry.runner || IsTerminal(entry.status.state())) continue;
    FollowMachine(entry);
    if (!entry.HasStarted()) continue;
    const pb::Task task = entry.Parse();
    const Duration grace = model::PreStopTimeOf(task.spec().container()) +
                           std::min(model::Of(task).grace(), kLongestGraceAtShutdown);
    stopping_.emplace(id, grace);
    longest = std::max(longest, grace);
  }
  return longest + kShutdownMargin;
}

bool Worker::IsStopping() {
  const Duration spent = parts_.clock.SteadyNow() - *shutdown_began_;
  std::erase_if(stopping_, [this, spent](const auto& one) {
    const auto found = tasks_.find(one.first);
    if (found == tasks_.end() || IsTerminal(found->second.status.state())) return true;
    // Do not wait for the grace period if the executor cannot send the stop signal.
    const Duration grace = found->second.runner->cannot_stop() ? Duration::zero() : one.second;
    if (spent < grace + kShutdownMargin) return false;
    parts_.log.Warn("The shutdown continues although a task has not stopped",
                    {{"task.id", one.first}, {"error", found->second.status.err()}});
    return true;
  });
  return !stopping_.empty();
}

bool Worker::IsOfEarlierBoot(const Entry& entry) const {
  // An external task (stray_tasks.h) is exempt, because it may run on another machine.
  return !parts_.boot_id.empty() && conditions::HasRebooted(entry.boot_id, parts_.boot_id) &&
         !entry.external;
}

void Worker::FollowMachine(const Entry& entry) {
  const bool rebooted = IsOfEarlierBoot(entry);
  if ((!rebooted && !shutdown_began_) || IsTerminal(entry.status.state())) return;
  if (!entry.HasStarted()) return entry.reboot->Hold(true);
  // After a reboot, a job that has exited with code 0 counts as complete. It may have done its work
  // while no agent ran, and must not do it twice.
  entry.reboot->Stop(*entry.runner, rebooted && model::Of(entry.Parse()).IsJob());
}

void Worker::ResumeAfterBoot() {
  if (shutdown_began_) return;
  for (auto& [id, entry] : tasks_) {
    if (!entry.runner || entry.HasStarted() || !IsOfEarlierBoot(entry)) continue;
    entry.boot_id = parts_.boot_id;
    Store(id, entry);
    entry.reboot->Hold(false);
    entry.runner->Continue();
  }
}

}  // namespace swarm::agent
