// The agent's part in the shutdown of its machine.
#include <chrono>
#include <string>
#include <utility>

#include "conditions/faults.h"
#include "conditions/reboot.h"
#include "core.h"

namespace swarm::agent {
namespace {

constexpr Duration kShutdownPoll = std::chrono::milliseconds(50);
// These times count from the exit of the last task. Statuses that are not reported by then are sent
// after the reboot.
constexpr Duration kTimeToFindManager = std::chrono::seconds(3);
constexpr Duration kTimeToReport = std::chrono::seconds(8);

}  // namespace

void Core::StopTasks(Function<void(Duration)> begun, Function<void()> done) {
  if (stopped_ || !started_ || std::exchange(shutting_down_, true)) return done();
  tasks_stopped_ = std::move(done);
  // Tell the managers about the shutdown first, so that they do not send the replacements here.
  auto description = std::make_shared<pb::NodeDescription>(*description_);
  DescribeShutdown(description.get());
  description_ = std::move(description);
  if (registered_) OfferAnew();
  begun(worker_->StopAll() + kTimeToReport);
  AwaitShutdown(parts_.runtime.clock().SteadyNow());
}

void Core::DescribeShutdown(pb::NodeDescription* description) const {
  if (!shutting_down_) return;
  conditions::AnnounceReboot(description);
  for (const auto& [name, executor] : parts_.parameters.executors) {
    conditions::Set({conditions::FaultKind::kOutage, name}, "the machine is shutting down",
                    description);
  }
}

void Core::AwaitShutdown(SteadyTime last_busy) {
  const SteadyTime now = parts_.runtime.clock().SteadyNow();
  if (worker_->IsStopping()) {
    last_busy = now;
  } else if (registered_ && worker_->has_compared() && reporter_->idle() && volumes_->empty() &&
             volume_reports_->idle()) {
    return std::exchange(tasks_stopped_, nullptr)();
  } else if (now - last_busy >= (registered_ ? kTimeToReport : kTimeToFindManager)) {
    parts_.log.Warn("The shutdown continues without an answer from the managers");
    return std::exchange(tasks_stopped_, nullptr)();
  }
  shutdown_timer_ = parts_.loop.After(kShutdownPoll, [this, last_busy] {
    const auto fired = std::move(shutdown_timer_);
    AwaitShutdown(last_busy);
  });
}

}  // namespace swarm::agent
