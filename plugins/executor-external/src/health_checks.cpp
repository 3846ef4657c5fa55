#include "health_checks.h"

#include <utility>

#include "gotext/gotext.h"
#include "swarm/bind.h"
#include "swarm_executor.calls.h"
#include "task_io/messages.h"

namespace swarm::executor_external {

HealthChecks::HealthChecks(std::shared_ptr<Program> program, const std::string& task_id,
                           const supervisor::PlanHealth& rules, Function<bool(Duration)> is_excused,
                           Function<void(Status)> changed)
    : program_(std::move(program)),
      timeout_(rules.timeout),
      health_(rules, Now()),
      is_excused_(std::move(is_excused)),
      changed_(std::move(changed)) {
  request_.set_id(task_id);
  request_.mutable_command()->Assign(rules.command.begin(), rules.command.end());
}

HealthChecks::~HealthChecks() {
  if (call_) call_->Cancel();
}

std::int64_t HealthChecks::Now() const {
  return Duration(program_->now().time_since_epoch()).count();
}

void HealthChecks::Begin(bool healthy) {
  if (healthy) health_.OnResult(true, Now(), Now());
  ScheduleNext();
}

void HealthChecks::ScheduleNext() {
  // After a check whose result was ignored, the next is overdue. Pause anyway, to avoid a busy
  // loop.
  const std::int64_t left = health_.next() - Now();
  timer_ = program_->loop()->After(left > 0 ? Duration(left) : std::chrono::milliseconds(500),
                                   Bind(weak_from_this(), [this] { Check(); }));
}

void HealthChecks::Check() {
  call_ = program_->Call(
      wire::Executor::kCheckHealth, request_, timeout_,
      Bind(weak_from_this(), [this, begun = Now()](const Result<wire::HealthResult>& result) {
        OnResult(result, begun);
      }));
}

void HealthChecks::OnResult(const Result<wire::HealthResult>& result, std::int64_t begun) {
  const Code code = result.status().code();
  // Ignore the result if the program is down, or if the task has exited, which Wait will report.
  if (code == Code::kUnavailable || code == Code::kNotFound || code == Code::kFailedPrecondition) {
    return ScheduleNext();
  }
  const bool good = result.ok() && result->exit_code() == 0;
  if (!good && is_excused_(Duration(Now() - begun))) {
    health_.Skip(Now());
    return ScheduleNext();
  }
  const bool changed = health_.OnResult(good, begun, Now());
  if (health_.state() != supervisor::Health::State::kUnhealthy) {
    ScheduleNext();
    if (changed) changed_(Status::Ok());
    return;
  }
  std::string said = result.status().ToString();
  if (result.ok()) {
    said = "exit code " + std::to_string(result->exit_code());
    if (!result->output().empty()) said += ": " + result->output();
  } else if (code == Code::kDeadlineExceeded) {
    said = "no result within " + gotext::FormatDuration(timeout_);
  }
  changed_({Code::kUnknown, task_io::WithHealthOutput("unhealthy task", said)});
}

}  // namespace swarm::executor_external
