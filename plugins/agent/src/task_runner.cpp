#include "task_runner.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/status_text.h"
#include "conditions/task_status.h"
#include "gotext/runes.h"
#include "swarm/progress.h"
#include "swarm/task.h"
#include "task_io/stop_request.h"
#include "task_output/removes_at_stop.h"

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
  for (const auto& step : steps()) step->OnBegin(*this);
  Run();
}

void TaskRunner::Review() {
  const pb::TaskStatus before = status_;
  for (const auto& step : steps()) step->Amend(*this, StepResult::Ok(), &status_);
  Publish(before);
}

void TaskRunner::OnProgress(std::string text) {
  if (running_ == Operation::kNone || closing_) return;
  if (auto error = task_io::ErrorOfStopRequest(text))
    return Fail({Code::kUnknown, *std::move(error)});
  if (conditions::IsUnready(status_.state(), text)) {
    const pb::TaskStatus before = status_;
    status_.set_err(base::StatusText(text));
    return Publish(before);
  }
  if (conditions::ReasonOfMessage(text) == conditions::TaskReason::kStarted) {
    if (status_.state() == pb::STARTING) {
      // The container runs, but is not healthy yet. Its process ID tells clients so.
      const pb::TaskStatus before = status_;
      if (auto container = controller_->ContainerStatus())
        *status_.mutable_container() = *std::move(container);
      return Publish(before);
    }
    // The executor says that a task which was kept despite its health check has recovered.
    if (conditions::ReasonOfError(status_.err()) != conditions::TaskReason::kUnhealthyButKept)
      return;
    const pb::TaskStatus before = status_;
    status_.clear_err();
    return Publish(before);
  }
  ShowProgress(std::move(text));
}

void TaskRunner::ShowProgress(std::string text) {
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
  if (hooks_[kBeforeRemoval] && hooks_[kBeforeRemoval]->busy()) return;
  if (closing_) return ContinueClosing();
  if (!is_stopping() && std::ranges::any_of(steps(), &TaskStep::Holds)) return;
  while (true) {
    Step step = NextStep(status_.state(), failure_.ok() ? desired_ : pb::SHUTDOWN);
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

void TaskRunner::RunSoon() {
  parts_.loop.Post(Bind(weak_from_this(), [this] { Run(); }));
}

bool TaskRunner::IsReady(const Step& step) {
  const bool begins = step.operation == Operation::kPrepare || step.operation == Operation::kStart;
  if (!begins || parts_.stray) return true;
  Status missing;
  for (const auto& one : steps()) {
    if (missing.ok()) missing = one->Check(parts_.task_id, step.operation == Operation::kStart);
  }
  if (!std::exchange(waited_, !missing.ok()) && missing.ok()) return true;
  const pb::TaskStatus before = status_;
  status_.set_err(base::StatusText(missing.message()));
  Publish(before);
  return missing.ok();
}

bool TaskRunner::HasRun(Hook hook) {
  std::optional<AsyncSlot>& calls = hooks_.at(hook);
  if (!calls) {
    calls.emplace(parts_.scope).Run(CallSteps(hook), [this](Status status) {
      if (!status.ok()) failure_ = std::move(status);
      RunSoon();
    });
  }
  if (calls->busy()) return false;
  calls->Cancel();  // frees the ended coroutine, because a node may have very many tasks
  return true;
}

Async<Status> TaskRunner::CallSteps(Hook hook) {
  static constexpr std::array kFunctions = {&TaskStep::AfterStart, &TaskStep::BeforeStop,
                                            &TaskStep::AfterExit, &TaskStep::BeforeRemoval};
  const std::size_t count = steps().size();
  for (std::size_t i = 0; i < count; ++i) {
    TaskStep& step = *steps()[hook == kBeforeStop ? count - 1 - i : i];
    const Status status = co_await (step.*kFunctions.at(hook))(*this);
    if (status.ok()) continue;
    if (hook == kAfterStart) co_return status;
    parts_.log.Warn("A step at the end of a task failed", {{"error", status.message()}});
  }
  co_return Status::Ok();
}

bool TaskRunner::IsReadyToStop() {
  if (hooks_[kAfterStart]) hooks_[kAfterStart]->Cancel();
  return IsTerminal(status_.state()) || HasRun(kBeforeStop);
}

void TaskRunner::Launch(const Step& step) {
  if (step.operation == Operation::kShutdown) {
    if (!IsReadyToStop()) return;
    if (desired_ == pb::REMOVE && update_ && !hooks_[kBeforeRemoval] &&
        dynamic_cast<task_output::RemovesAtStop*>(controller_.get()) != nullptr)
      return StopAndKeepTraces(step);
  } else if (started_ || step.operation == Operation::kWait) {
    if (!HasRun(kAfterStart) || !failure_.ok()) return;
    if (started_) return Conclude(step, *std::exchange(started_, std::nullopt));
  }
  if (!IsReady(step)) return;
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

// The stop that removes the task follows when the steps have ended BeforeRemoval.
void TaskRunner::StopAndKeepTraces(const Step& step) {
  pb::Task kept = *update_;
  kept.set_desired_state(pb::SHUTDOWN);
  (void)controller_->Update(kept);
  running_ = Operation::kShutdown;
  controller_->Shutdown(Bind(parts_.weak_loop, weak_from_this(), [this, step](StepResult result) {
    if (!result.status.ok()) return OnDone(step, std::move(result));
    running_ = Operation::kNone;
    cancelled_ = false;
    if (HasRun(kBeforeRemoval)) Run();
  }));
}

void TaskRunner::OnDone(const Step& step, StepResult result) {
  running_ = Operation::kNone;
  if (!controller_) return;
  // A task that a step has failed must not be reported as RUNNING.
  if (step.operation == Operation::kStart && result.status.ok() && !failure_.ok()) {
    cancelled_ = false;
    return Run();
  }
  if (step.operation != Operation::kStart || !result.status.ok() || is_stopping())
    return Conclude(step, result);
  started_ = std::move(result);
  Run();
}

void TaskRunner::Conclude(const Step& step, const StepResult& result) {
  const pb::TaskStatus before = status_;
  Outcome outcome = ApplyResult(step, result, &status_, std::exchange(cancelled_, false));
  cannot_stop_ = step.operation == Operation::kShutdown && outcome == Outcome::kRetry;
  // No manager has asked for this stop.
  if (!failure_.ok() && status_.state() == pb::SHUTDOWN && desired_ < pb::SHUTDOWN) {
    status_.set_state(pb::FAILED);
    status_.set_message(before.message());
    status_.set_err(base::StatusText(failure_.message()));
  }
  Observe(result);
  for (const auto& one : steps()) one->Amend(*this, result, &status_);
  Publish(before);
  progress_.clear();
  // The operation may have ended without a change of the status.
  if (std::exchange(progress_shown_, false) && !closing_) parts_.progressed(status_);
  if (IsTerminal(status_.state())) HasRun(kAfterExit);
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

void TaskRunner::Stop() {
  desired_ = pb::SHUTDOWN;
  Reconsider();
}

void TaskRunner::Fail(Status why) {
  if (is_stopping()) return;
  failure_ = std::move(why);
  running_ == Operation::kNone ? RunSoon() : CancelOperation();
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
  RunSoon();
}

void TaskRunner::ContinueClosing() {
  if (!remove_) return LetGo();
  if (!removed_) {
    if (IsReadyToStop() && HasRun(kBeforeRemoval)) RemoveTraces(kRemoveAttempts);
  } else if (HasRun(kAfterExit)) {
    // The task goes only now, so that a node that leaves its cluster leaves nothing behind.
    LetGo();
  }
}

void TaskRunner::RemoveTraces(int attempts_left) {
  running_ = Operation::kShutdown;  // not to be interrupted
  controller_->Remove(
      Bind(parts_.weak_loop, weak_from_this(), [this, attempts_left](const StepResult& result) {
        OnRemoved(attempts_left, result.status);
      }));
}

void TaskRunner::OnRemoved(int attempts_left, const Status& status) {
  if (!status.ok()) parts_.log.Warn("Removing a task failed", {{"error", status.ToString()}});
  if (status.ok() || attempts_left <= 1) {
    removed_ = true;
    removal_failed_ = !status.ok();
    running_ = Operation::kNone;
    return Run();
  }
  retry_ = parts_.loop.After(parts_.retry_initial, [this, attempts_left] {
    auto fired = std::move(retry_);
    RemoveTraces(attempts_left - 1);
  });
}

void TaskRunner::LetGo() {
  running_ = Operation::kShutdown;
  for (auto& calls : hooks_) calls.reset();
  controller_->Close(Bind(parts_.weak_loop, weak_from_this(), [this] {
    controller_.reset();
    if (closed_) std::exchange(closed_, nullptr)();
  }));
}

}  // namespace swarm::agent
