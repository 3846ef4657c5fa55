#include "task_runner.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/status_text.h"
#include "gotext/runes.h"
#include "reasons/node_shutdown.h"
#include "reasons/readiness.h"
#include "swarm/progress.h"

namespace swarm::agent {
namespace {

constexpr int kRemoveAttempts = 3;
// Each text is a write to the log of every manager.
constexpr Duration kProgressInterval = std::chrono::seconds(1);
constexpr std::size_t kLongestProgress = 200;

// One short line of valid UTF-8: a manager refuses a whole report with anything else in a string.
std::string ProgressLine(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const std::string_view bytes = gotext::FirstRune(text);
    const char32_t rune = gotext::DecodeRune(bytes);
    const std::string shown = gotext::IsPrintable(rune) ? gotext::EncodeRune(rune) : " ";
    if (out.size() + shown.size() > kLongestProgress) break;
    out += shown;
    text.remove_prefix(bytes.size());
  }
  return out;
}

}  // namespace

TaskRunner::TaskRunner(Parts parts, std::unique_ptr<Controller> controller, pb::TaskState desired,
                       pb::TaskStatus status)
    : parts_(std::move(parts)),
      controller_(std::move(controller)),
      desired_(desired),
      status_(std::move(status)) {}

TaskRunner::~TaskRunner() = default;

void TaskRunner::Begin() {
  if (auto* source = dynamic_cast<ProgressSource*>(controller_.get())) {
    source->SetProgressHandler(Bind(parts_.weak_loop, weak_from_this(),
                                    [this](std::string text) { OnProgress(std::move(text)); }));
  }
  if (parts_.ports) CheckPortsAfter(Duration::zero());
  Run();
}

void TaskRunner::CheckPorts() {
  if (parts_.ports && status_.state() == pb::RUNNING && desired_ < pb::SHUTDOWN && !closing_)
    CheckPortsAfter(parts_.ports->Look(parts_.clock.SteadyNow(), &status_));
}

void TaskRunner::CheckPortsAfter(Duration delay) {
  port_timer_ = parts_.loop.After(delay, [this] {
    const auto fired = std::move(port_timer_);
    const pb::TaskStatus before = status_;
    CheckPorts();
    Publish(before);
  });
}

void TaskRunner::OnProgress(std::string text) {
  if (running_ == Operation::kNone || closing_) return;
  if (reasons::IsUnready(status_.state(), text)) {
    const pb::TaskStatus before = status_;
    status_.set_err(base::StatusText(text));
    return Publish(before);
  }
  progress_ = std::move(text);
  if (!progress_pause_) PublishProgress();
}

void TaskRunner::PublishProgress() {
  if (progress_.empty() || closing_) return;
  // The timestamp stays, because it tells how long the task has been in its state.
  pb::TaskStatus shown = status_;
  shown.set_message(ProgressLine(std::exchange(progress_, {})));
  progress_shown_ = true;
  parts_.progressed(shown);
  progress_pause_ = parts_.loop.After(kProgressInterval, [this] {
    auto fired = std::move(progress_pause_);
    PublishProgress();
  });
}

void TaskRunner::Run() {
  if (running_ != Operation::kNone || retry_) return;
  if (closing_) return ContinueClosing();
  if (held_ && desired_ < pb::SHUTDOWN) return;
  while (true) {
    Step step = NextStep(status_.state(), desired_);
    if (step.nothing) {
      if (status_.state() >= pb::COMPLETE) update_.reset();  // nothing begins any more
      return;
    }
    if (step.operation != Operation::kNone) return Launch(step);
    const pb::TaskStatus before = status_;
    ApplyResult(step, StepResult::Ok(), &status_);
    Observe(StepResult::Ok());
    Publish(before);
  }
}

bool TaskRunner::IsReady(const Step& step) {
  const bool begins = step.operation == Operation::kPrepare || step.operation == Operation::kStart;
  if (!begins) return true;
  const Status missing = parts_.ready(step.operation);
  if (!std::exchange(waited_, !missing.ok()) && missing.ok()) return true;
  const pb::TaskStatus before = status_;
  status_.set_err(base::StatusText(missing.message()));
  Publish(before);
  return missing.ok();
}

bool TaskRunner::IsWithdrawn() {
  return !parts_.connection || parts_.connection->Withdraw([weak = weak_from_this()] {
    if (auto self = weak.lock()) self->Run();
  });
}

void TaskRunner::Launch(const Step& step) {
  if (!IsReady(step)) return;
  if (step.operation == Operation::kShutdown && !IsWithdrawn()) return;
  if (step.operation == Operation::kShutdown && before_removal_ && update_)
    return StopAndKeepTraces(step);
  if (step.operation == Operation::kWait && parts_.connection) parts_.connection->Announce();
  if (update_) {
    auto task = std::exchange(update_, nullptr);
    if (Status updated = controller_->Update(*task); !updated.ok()) {
      parts_.log.Error("Updating a task's controller failed", {{"error", updated.ToString()}});
    }
  }
  running_ = step.operation;
  StepDone done = Bind(parts_.weak_loop, weak_from_this(),
                       [this, step](StepResult result) { OnDone(step, std::move(result)); });
  switch (step.operation) {
    case Operation::kPrepare:
      return controller_->Prepare(std::move(done));
    case Operation::kStart:
      return controller_->Start(std::move(done));
    case Operation::kWait:
      return controller_->Wait(std::move(done));
    case Operation::kShutdown:
      return controller_->Shutdown(std::move(done));
    case Operation::kNone:
      break;
  }
}

// The step itself follows when the hook has ended.
void TaskRunner::StopAndKeepTraces(const Step& step) {
  pb::Task kept = *update_;
  kept.set_desired_state(pb::SHUTDOWN);
  (void)controller_->Update(kept);
  running_ = Operation::kShutdown;
  controller_->Shutdown(Bind(parts_.weak_loop, weak_from_this(), [this, step](StepResult result) {
    if (!result.status.ok()) return OnDone(step, std::move(result));
    std::exchange(before_removal_, nullptr)(*controller_, Bind(weak_from_this(), [this] {
      running_ = Operation::kNone;
      cancelled_ = false;
      Run();
    }));
  }));
}

void TaskRunner::OnDone(const Step& step, StepResult result) {
  running_ = Operation::kNone;
  if (!controller_) return;
  const pb::TaskStatus before = status_;
  Outcome outcome = ApplyResult(step, result, &status_, std::exchange(cancelled_, false));
  cannot_stop_ = step.operation == Operation::kShutdown && outcome == Outcome::kRetry;
  if (with_node_ && status_.state() == pb::SHUTDOWN) {
    const bool complete = may_complete_ && result.exit_code == 0;
    if (complete) status_.set_state(pb::COMPLETE);
    status_.set_message(complete ? "finished" : std::string(reasons::kNodeShutDownMessage));
  }
  Observe(result);
  // The first report of a running task must not pass for one with open ports.
  CheckPorts();
  Publish(before);
  progress_.clear();
  // The operation may have ended without a change of the status.
  if (std::exchange(progress_shown_, false) && !closing_) parts_.progressed(status_);
  if (status_.state() >= pb::COMPLETE && parts_.connection) parts_.connection->Disconnect(nullptr);
  if (outcome == Outcome::kRetry) return Retry();
  backoff_.Reset();
  Run();
}

void TaskRunner::Retry() {
  if (closing_) return Run();
  retry_ = parts_.loop.After(backoff_.Next(), [this] {
    auto fired = std::move(retry_);
    Run();
  });
}

void TaskRunner::Observe(const StepResult& result) {
  if (status_.state() < pb::STARTING) return;
  ApplyObservation(result, controller_->ContainerStatus(), controller_->PortStatus(), &status_);
}

void TaskRunner::Publish(const pb::TaskStatus& before) {
  bool leaving = closing_ && remove_;
  if (StampIfChanged(before, parts_.clock.Now(), &status_) && !leaving) parts_.changed(status_);
}

void TaskRunner::Update(std::unique_ptr<pb::Task> task) {
  if (closing_ || task->desired_state() < desired_) return;
  desired_ = task->desired_state();
  update_ = std::move(task);
  Reconsider();
}

void TaskRunner::Hold(bool held) {
  held_ = held;
  if (!held) Run();
}

void TaskRunner::StopWithNode(bool may_complete) {
  if (closing_ || desired_ >= pb::SHUTDOWN) return;
  desired_ = pb::SHUTDOWN;
  with_node_ = true;
  may_complete_ = may_complete;
  Reconsider();
}

void TaskRunner::Reconsider() {
  retry_.reset();
  backoff_.Reset();
  // Preparing and starting go on to their end unless the task is to stop; waiting begins anew.
  bool interrupt = running_ == Operation::kWait ||
                   (desired_ >= pb::SHUTDOWN && running_ != Operation::kShutdown);
  if (running_ == Operation::kNone) return Run();
  if (interrupt) CancelOperation();
}

void TaskRunner::CancelOperation() {
  cancelled_ = true;
  controller_->Cancel();
}

void TaskRunner::Close(bool remove, Function<void()> done) {
  if (closing_) return;
  closing_ = true;
  remove_ = remove;
  closed_ = std::move(done);
  retry_.reset();
  progress_pause_.reset();
  if (running_ != Operation::kNone) return CancelOperation();
  parts_.loop.Post([weak = weak_from_this()] {
    if (auto self = weak.lock()) self->Run();
  });
}

void TaskRunner::ContinueClosing() {
  if (!remove_) return LetGo();
  if (IsWithdrawn()) RemoveTraces(kRemoveAttempts);
}

void TaskRunner::RemoveTraces(int attempts_left) {
  running_ = Operation::kShutdown;  // not to be interrupted
  if (before_removal_) {
    return std::exchange(before_removal_, nullptr)(
        *controller_,
        Bind(weak_from_this(), [this, attempts_left] { RemoveTraces(attempts_left); }));
  }
  controller_->Remove(
      Bind(parts_.weak_loop, weak_from_this(), [this, attempts_left](const StepResult& result) {
        OnRemoved(attempts_left, result.status);
      }));
}

void TaskRunner::OnRemoved(int attempts_left, const Status& status) {
  if (status.ok()) return Disconnect();
  parts_.log.Warn("Removing a task failed", {{"error", status.ToString()}});
  removal_failed_ = attempts_left <= 1;
  if (removal_failed_) return Disconnect();
  retry_ = parts_.loop.After(parts_.retry_initial, [this, attempts_left] {
    auto fired = std::move(retry_);
    RemoveTraces(attempts_left - 1);
  });
}

// The task goes only afterwards, so that a node that leaves its cluster leaves nothing behind.
void TaskRunner::Disconnect() {
  const auto let_go = [weak = weak_from_this()] {
    if (auto self = weak.lock()) self->LetGo();
  };
  if (!parts_.connection || parts_.connection->Disconnect(let_go)) LetGo();
}

void TaskRunner::LetGo() {
  running_ = Operation::kShutdown;
  controller_->Close(Bind(parts_.weak_loop, weak_from_this(), [this] {
    controller_.reset();
    if (closed_) std::exchange(closed_, nullptr)();
  }));
}

}  // namespace swarm::agent
