// Asks the executor's external program to check the health of one task, for as long as this object
// exists.
#pragma once

#include <memory>
#include <string>

#include "program.h"
#include "supervisor/health.h"

namespace swarm::executor_external {

// Threading: [loop], on the program's loop. The object may be destroyed on any thread.
class HealthChecks : public std::enable_shared_from_this<HealthChecks> {
 public:
  // `changed` gets OK when the task becomes healthy. Its last call has the reason why the task is
  // unhealthy. `is_excused` says whether to ignore a failed check that began `age` ago.
  HealthChecks(std::shared_ptr<Program> program, const std::string& task_id,
               const supervisor::PlanHealth& rules, Function<bool(Duration age)> is_excused,
               Function<void(Status)> changed);
  ~HealthChecks();

  // Starts the checks. `healthy` says whether the task has already been healthy.
  void Begin(bool healthy);

 private:
  std::int64_t Now() const;
  void ScheduleNext();
  void Check();
  void OnResult(const Result<wire::HealthResult>& result, std::int64_t begun);

  const std::shared_ptr<Program> program_;
  const Duration timeout_;
  wire::HealthRequest request_;
  supervisor::Health health_;
  Function<bool(Duration)> is_excused_;
  Function<void(Status)> changed_;
  std::unique_ptr<Timer> timer_;
  std::shared_ptr<PendingCall> call_;
};

}  // namespace swarm::executor_external
