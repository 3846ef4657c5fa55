// Excuses the health checks of a task that fail while a snapshot pauses it.
// Threading: [loop].
#pragma once

#include <atomic>
#include <memory>

#include "task_step.h"

namespace swarm::agent {

class HealthPause final : public TaskStep {
 public:
  explicit HealthPause(const Clock& clock) : clock_(clock) {}

  void OnBegin(TaskRunner& task) override;
  void BeforePause(Duration longest) override;
  void AfterPause() override;

 private:
  const Clock& clock_;
  int pauses_ = 0;
  // When the last pause has ended, or must end. The executor's thread reads it.
  const std::shared_ptr<std::atomic<SteadyTime>> end_ =
      std::make_shared<std::atomic<SteadyTime>>(SteadyTime::min());
};

}  // namespace swarm::agent
