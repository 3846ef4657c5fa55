#include "health_pause.h"

#include <algorithm>

#include "swarm/health_checks.h"
#include "task_runner.h"
#include "volumes/pause_record.h"

namespace swarm::agent {

void HealthPause::OnBegin(TaskRunner& task) {
  auto* checker = dynamic_cast<HealthChecker*>(task.controller());
  if (checker == nullptr) return;
  checker->SetHealthExcuse([&clock = clock_, end = end_](Duration age, int pid) {
    // A pause outlives a killed swarmd, and then only the task's cgroup has a record of it.
    return end->load() >= clock.SteadyNow() - age ||
           (pid > 0 && volumes::WasPausedSince(pid, volumes::PauseTime::clock::now() - age));
  });
}

void HealthPause::BeforePause(Duration longest) {
  ++pauses_;
  *end_ = std::max(end_->load(), clock_.SteadyNow() + longest);
}

void HealthPause::AfterPause() {
  // The pause may have begun before the task was restarted and got this step.
  if (pauses_ == 0) return;
  if (--pauses_ == 0) *end_ = std::min(end_->load(), clock_.SteadyNow());
}

}  // namespace swarm::agent
