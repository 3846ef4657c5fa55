#include "task_hooks.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "base/status_text.h"
#include "gotext/gotext.h"
#include "swarm/task.h"
#include "swarm/task_access.h"
#include "task_io/messages.h"
#include "task_io/privileged_exec.h"
#include "task_runner.h"

namespace swarm::agent {
namespace {

using conditions::HookProgress;
using model::HookTime;

constexpr Duration kFirstHookPoll = std::chrono::milliseconds(10);
constexpr Duration kSlowestHookPoll = std::chrono::milliseconds(250);
// A full or hung disk must not keep a task from stopping.
constexpr Duration kLongestWaitForProgress = std::chrono::seconds(5);
// The exit of a task kills its hooks, and its executor learns of the exit a moment later.
constexpr Duration kExitNoticeDelay = std::chrono::milliseconds(500);
constexpr std::size_t kKeptHookOutput = 4096;

// The agent has rejected a task whose hooks cannot be read.
std::vector<model::Hook> ValidHooksOf(HookTime time, const pb::ContainerSpec& container) {
  auto hooks = model::HooksOf(time, container);
  return hooks.ok() ? *std::move(hooks) : std::vector<model::Hook>();
}

void OpenHook(Controller* controller, const model::Hook& hook, StreamOpened opened) {
  ExecOptions options;
  options.command = hook.command;
  options.env = hook.env;
  options.user = hook.user;
  options.working_dir = hook.working_dir;
  auto* plain = dynamic_cast<TaskExec*>(controller);
  auto* privileged = dynamic_cast<task_io::PrivilegedExec*>(controller);
  if (hook.privileged && privileged != nullptr)
    return privileged->ExecPrivileged(std::move(options), std::move(opened));
  if (!hook.privileged && plain != nullptr)
    return plain->Exec(std::move(options), std::move(opened));
  opened(Status(Code::kUnimplemented, "the task's executor cannot run it"));
}

}  // namespace

TaskHooks::TaskHooks(Parts parts, const pb::ContainerSpec& container)
    : parts_(std::move(parts)),
      post_start_(ValidHooksOf(HookTime::kPostStart, container)),
      pre_stop_(ValidHooksOf(HookTime::kPreStop, container)),
      pre_stop_time_(model::PreStopTimeOf(container)) {}

void TaskHooks::OnBegin(TaskRunner& task) {
  task_ = &task;
  // Only the node had decided on this stop, and it has forgotten why.
  if (parts_.progress == HookProgress::kPreStopBegun && !IsTerminal(task.status().state()))
    task.Fail({Code::kUnknown, "the task was being stopped when swarmd restarted"});
  SetState("", task.status().state());
}

// The hooks do not wait for AfterStart, which follows the first successful health check. A task may
// need its hooks to become healthy.
void TaskHooks::SetState(const std::string& /*task_id*/, pb::TaskState state) {
  if (IsTerminal(state)) starting_.Cancel();
  if (state != pb::STARTING || task_ == nullptr || post_start_.empty() ||
      parts_.progress >= HookProgress::kPostStartDone || std::exchange(begun_, true))
    return;
  starting_.Run(RunPostStart(), [this](const Status& status) {
    if (!status.ok()) task_->Fail(status);
    if (end_after_start_) end_after_start_(status);
  });
}

Async<Status> TaskHooks::AfterStart(TaskRunner& /*task*/) {
  started_ = true;
  if (!starting_.busy()) co_return {};
  // The future must end with this coroutine, which the runner may cancel.
  const Future<Status> ended;
  end_after_start_ = ended.Callback();
  co_return co_await ended;
}

Async<Status> TaskHooks::RunPostStart() {
  for (Duration pause = kFirstHookPoll; !started_; pause = std::min(2 * pause, kSlowestHookPoll)) {
    (void)co_await Pause(parts_.scope, pause);
    if (task_->is_stopping()) co_return {};
    const auto container = task_->controller()->ContainerStatus();
    if (container && container->pid() != 0) break;
  }
  // Hooks that a restart of swarmd has interrupted begin again, because it must not stop the task.
  const Status status = co_await RunAll(HookTime::kPostStart, HookProgress::kPostStartBegun);
  if (task_->is_stopping()) co_return {};
  if (status.code() == Code::kAborted) {
    note_ = "the task exited before post_start had ended";
  } else if (!status.ok()) {
    co_return status;
  }
  Store(HookProgress::kPostStartDone);
  co_return {};
}

Async<Status> TaskHooks::BeforeStop(TaskRunner& task) {
  starting_.Cancel();
  if (pre_stop_.empty() || task_ == nullptr || task.status().state() < pb::STARTING) co_return {};
  Status status(Code::kUnknown, "pre_stop was interrupted by a restart of swarmd");
  if (parts_.progress != HookProgress::kPreStopBegun) {
    const Future<Status> ended;
    const auto timeout = task.loop().After(pre_stop_time_, [this, end = ended.Callback()] {
      end({Code::kDeadlineExceeded,
           fmt::format("pre_stop was killed after {}; raise stop_grace_period to give it longer",
                       gotext::FormatDuration(pre_stop_time_))});
    });
    AsyncSlot hooks(parts_.scope);
    hooks.Run(RunAll(HookTime::kPreStop, HookProgress::kPreStopBegun), ended.Callback());
    status = co_await ended;
  }
  if (status.ok() || status.code() == Code::kAborted) co_return {};
  note_ = status.message();
  // The output of a hook stays out of the node's log, because only the task's status is redacted.
  parts_.log.Warn("A pre_stop hook has failed; `swarmctl service ps --all` says why");
  co_return {};
}

Async<Status> TaskHooks::RunAll(HookTime time, HookProgress begun) {
  const bool starts = time == HookTime::kPostStart;
  const Clock& clock = task_->clock();
  Store(begun);
  // Only `pre_stop` must never run twice.
  for (const SteadyTime until = clock.SteadyNow() + kLongestWaitForProgress;
       !starts && !parts_.is_stored() && clock.SteadyNow() < until;) {
    (void)co_await Pause(parts_.scope, kFirstHookPoll);
  }
  std::size_t number = 0;
  for (const model::Hook& hook : starts ? post_start_ : pre_stop_) {
    while (pauses_ > 0 && clock.SteadyNow() < paused_until_)
      (void)co_await Pause(parts_.scope, kSlowestHookPoll);
    // The runner does not own `starting_`, and may have closed the controller meanwhile.
    if (starts && task_->is_stopping()) co_return {};
    const std::string name = fmt::format("{} hook {}", model::ComposeKeyOf(time), ++number);
    task_->ShowProgress("running " + name);
    const Status status = co_await RunOne(hook, name);
    if (status.ok()) continue;
    (void)co_await Pause(parts_.scope, kExitNoticeDelay);
    if (starts && task_->is_stopping()) co_return {};
    const bool has_exited = co_await HasExited();
    co_return Status(has_exited ? Code::kAborted : Code::kUnknown, status.message());
  }
  co_return {};
}

Async<Status> TaskHooks::RunOne(const model::Hook& hook, const std::string& name) {
  const Future<Result<std::unique_ptr<TaskStream>>> opened;
  OpenHook(task_->controller(), hook, opened.Callback());
  const Result<std::unique_ptr<TaskStream>> stream = co_await opened;
  if (!stream.ok()) co_return stream.status().WithContext(name);
  std::string output;
  while (true) {
    const Future<Result<StreamChunk>> read;
    (*stream)->Read(read.Callback());
    const Result<StreamChunk> chunk = co_await read;
    if (!chunk.ok()) co_return chunk.status().WithContext(name);
    output += chunk->data;
    output.erase(0, output.size() - std::min(output.size(), kKeptHookOutput));
    if (!chunk->end) continue;
    if (chunk->exit_code == 0) co_return {};
    const std::string line = task_io::ShortLine(output);
    co_return Status(Code::kUnknown, fmt::format("{} exited with code {}{}{}", name,
                                                 chunk->exit_code, line.empty() ? "" : ": ", line));
  }
}

Async<bool> TaskHooks::HasExited() {
  // Unlike the container's status, this is current even if no operation is under way.
  auto* source = dynamic_cast<UsageSource*>(task_->controller());
  if (source == nullptr) co_return false;
  const Future<Result<TaskUsage>> sampled;
  source->Usage(sampled.Callback());
  const Result<TaskUsage> usage = co_await sampled;
  co_return usage.status().code() == Code::kFailedPrecondition;
}

void TaskHooks::Store(HookProgress progress) {
  parts_.progress = progress;
  parts_.store(progress);
}

void TaskHooks::BeforePause(Duration longest) {
  ++pauses_;
  if (task_ != nullptr)
    paused_until_ = std::max(paused_until_, task_->clock().SteadyNow() + longest);
}

void TaskHooks::AfterPause() { pauses_ = std::max(pauses_ - 1, 0); }

void TaskHooks::Amend(TaskRunner& /*task*/, const StepResult& /*result*/, pb::TaskStatus* status) {
  if (IsTerminal(status->state()) && status->err().empty())
    status->set_err(base::StatusText(note_));
}

}  // namespace swarm::agent
