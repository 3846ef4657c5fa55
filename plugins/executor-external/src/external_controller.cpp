#include "external_controller.h"

#include <fcntl.h>

#include <algorithm>
#include <utility>

#include "conditions/task_status.h"
#include "exec_stream.h"
#include "gotext/gotext.h"
#include "log_stream.h"
#include "swarm_executor.calls.h"
#include "task_io/messages.h"
#include "task_io/port.h"

namespace swarm::executor_external {
namespace {

constexpr Duration kWaitRetryDelay = std::chrono::milliseconds(200);
// A task fails once the program has crashed or hung this often during its Prepare or Start. One
// crash is not enough, because the cause may be another task, or no task at all.
constexpr int kMaxProgramFailures = 3;

wire::TaskRequest RequestFor(const std::string& id) {
  wire::TaskRequest request;
  request.set_id(id);
  return request;
}

wire::SignalRequest SignalFor(const std::string& id, int signal) {
  wire::SignalRequest request;
  request.set_id(id);
  request.set_signal(signal);
  return request;
}

}  // namespace

ExternalController::ExternalController(std::shared_ptr<Program> program,
                                       std::shared_ptr<KnownTasks> tasks,
                                       std::shared_ptr<TaskResources> resources, pb::Task task,
                                       TaskPlan plan,
                                       std::shared_ptr<const Dependencies> dependencies, Logger log)
    : ControllerBase(program->loop()),
      program_(std::move(program)),
      tasks_(std::move(tasks)),
      resources_(std::move(resources)),
      dependencies_(std::move(dependencies)),
      log_(std::move(log)),
      request_(RequestFor(plan.message.id())),
      memory_limit_(std::max<std::int64_t>(plan.message.memory_limit(), 0)),
      task_(std::move(task)),
      plan_(std::move(plan)) {}

Status ExternalController::Update(const pb::Task& task) noexcept {
  SWARM_ASSIGN_OR_RETURN(TaskPlan plan, resources_->Plan(task));
  Post([this, task = task, plan = std::move(plan)]() mutable {
    task_ = std::move(task);
    plan_ = std::move(plan);
    if (std::exchange(has_image_defaults_, false)) Adopt();
  });
  return Status::Ok();
}

Result<wire::Task> ExternalController::MessageToSend() const {
  SWARM_RETURN_IF_ERROR(program_->readiness());
  if (program_failures_ >= kMaxProgramFailures) {
    return Status(Code::kAborted,
                  "the executor has failed " + std::to_string(program_failures_) +
                      " times while it prepared or started this task: " + program_->reason());
  }
  return MessageFor(program_->description(), plan_, dependencies_.get());
}

void ExternalController::Finish(StepResult result) {
  OnInterrupt();
  // Free the task's resources if it has exited or will never run.
  if (result.exit_code || (!result.status.ok() && !result.temporary))
    resources_->Release(request_.id(), [] {});
  End(std::move(result));
}

void ExternalController::CountFailure(std::uint64_t run) {
  if (program_->HasFailed(run)) ++program_failures_;
}

void ExternalController::EndWithError(const std::string& method, const Status& error) {
  if (error.code() == Code::kUnavailable) return Finish(StepResult::Retry(error));
  if (error.code() == Code::kDeadlineExceeded) {
    return Finish(StepResult::Failed(
        {error.code(), "the executor's program did not end " + method + " within " +
                           gotext::FormatDuration(program_->options().start_timeout) +
                           "; raise the executor's start_timeout if it needs more time"}));
  }
  if (!error.message().empty()) return Finish(StepResult::Failed(error));
  Finish(StepResult::Failed({error.code(), "the executor's program answered " + method + " with " +
                                               std::string(CodeName(error.code()))}));
}

void ExternalController::OnPrepare() {
  if (tasks_->Find(request_.id()) != nullptr) return Finish(StepResult::Ok());
  ProvideFiles([this] { CallPrepare(); });
}

void ExternalController::CallPrepare() {
  auto task = MessageToSend();
  if (!task.ok()) return EndWithError("Prepare", task.status());
  // Omit the network: the task being replaced may still hold these addresses and ports.
  task->clear_network();
  call_ = program_->Call(wire::Executor::kPrepare, *task, program_->options().start_timeout,
                         Resume([this, run = program_->run()](const Result<wire::Empty>& done) {
                           if (done.ok() || done.status().code() == Code::kUnimplemented)
                             return Finish(StepResult::Ok());
                           CountFailure(run);
                           EndWithError("Prepare", done.status());
                         }));
}

void ExternalController::OnStart() {
  if (tasks_->Find(request_.id()) == nullptr) {
    return ProvideFiles([this] { ProvideNetwork([this] { CallStart(); }); });
  }
  Adopt();
  CallStart();
}

void ExternalController::CallStart() {
  const auto task = MessageToSend();
  if (!task.ok()) {
    UpdateContainerStatus();
    // A task that has already started is kept, even if its secrets are gone or the program has
    // changed.
    if (tasks_->Find(request_.id()) != nullptr) return OnStarted();
    return EndWithError("Start", task.status());
  }
  auto resume = Resume([this, run = program_->run()](const Status& started) {
    UpdateContainerStatus();
    if (started.ok()) return OnStarted();
    CountFailure(run);
    if (started.code() != Code::kUnavailable) {
      // The task counts as failed, so it must not run, however far the program has got.
      program_->Call(wire::Executor::kSignal, SignalFor(request_.id(), SIGKILL),
                     program_->options().timeout, [](const Result<wire::Empty>&) {});
    }
    EndWithError("Start", started);
  });
  ++starting_->calls;
  program_->Call(wire::Executor::kStart, *task, program_->options().start_timeout,
                 [tasks = tasks_, starting = starting_, id = request_.id(),
                  resume](const Result<wire::TaskStatus>& status) mutable {
                   if (status.ok()) tasks->Set(id, *status);
                   resume(status.status());
                   if (--starting->calls == 0 && starting->then)
                     std::exchange(starting->then, nullptr)();
                 });
}

void ExternalController::OnStarted() {
  Reconnect();
  if (plan_.health.command.empty()) return Finish(StepResult::Ok());
  WatchHealth(false);
  AwaitEnd();
}

void ExternalController::SetHealthExcuse(HealthExcuse is_excused) noexcept {
  Post([this, is_excused = std::move(is_excused)] { is_excused_ = is_excused; });
}

void ExternalController::WatchHealth(bool healthy) {
  if (plan_.health.command.empty()) return;
  // Resume stopping an unhealthy task after the agent has interrupted the earlier operation.
  if (!unhealthy_.ok()) return StopUnhealthy(plan_.stop_signal, plan_.grace);
  auto is_excused = [ask = is_excused_, tasks = tasks_, id = request_.id()](Duration age) {
    const wire::TaskStatus* known = tasks->Find(id);
    return ask && ask(age, known == nullptr ? 0 : static_cast<int>(known->pid()));
  };
  health_ = std::make_shared<HealthChecks>(
      program_, request_.id(), plan_.health, std::move(is_excused),
      Resume([this](const Status& health) {
        if (health.ok()) return Finish(StepResult::Ok());
        unhealthy_ = health;
        if (TaskNetworks* networks = resources_->networks(); networks && networks->Carries(task_)) {
          networks->Withdraw(request_.id(), [] {});
        }
        StopUnhealthy(plan_.stop_signal, plan_.grace);
      }));
  health_->Begin(healthy);
}

// Signals the task while AwaitEnd is in progress, and sends SIGKILL after `patience`. SIGKILL is
// repeated, because the executor's program may be down and miss it.
void ExternalController::StopUnhealthy(int signal, Duration patience) {
  program_->Call(wire::Executor::kSignal, SignalFor(request_.id(), signal),
                 program_->options().timeout, [](const Result<wire::Empty>&) {});
  kill_ = program_->loop()->After(
      patience, Resume([this] { StopUnhealthy(SIGKILL, program_->options().timeout); }));
}

void ExternalController::AfterStart(Function<void()> fn) {
  if (starting_->calls == 0) return fn();
  starting_->then = Resume(std::move(fn));
}

void ExternalController::OnWait() {
  Adopt();
  Reconnect();
  WatchHealth(true);
  AwaitEnd();
}

void ExternalController::AwaitEnd() {
  UpdateContainerStatus();
  call_ =
      program_->Call(wire::Executor::kWait, request_, std::nullopt,
                     Resume([this](const Result<wire::TaskStatus>& status) { OnWaited(status); }));
}

void ExternalController::OnWaited(const Result<wire::TaskStatus>& status) {
  const Code code = status.status().code();
  if (code == Code::kNotFound) {
    tasks_->Forget(request_.id());
    UpdateContainerStatus();
    return Finish(StepResult::Failed({code, "the external executor does not know this task"}));
  }
  if (!status.ok() && code != Code::kUnavailable && !std::exchange(warned_, true)) {
    log_.Warn("The external executor's Wait call failed; retrying",
              {{"error", status.status().ToString()}});
  }
  // Retry after an error, because the task may well still be running.
  if (!status.ok() || !status->has_exit_code())
    return SetTimer(kWaitRetryDelay, [this] { AwaitEnd(); });
  tasks_->Set(request_.id(), *status);
  UpdateContainerStatus();
  StepResult result;
  result.exit_code = status->exit_code();
  result.container = ContainerStatus();
  if (!unhealthy_.ok()) {
    result.status = unhealthy_;
  } else if (status->exit_code() != 0) {
    result.status = {Code::kUnknown, conditions::ExitError(status->exit_code())};
  }
  Finish(std::move(result));
}

void ExternalController::OnShutdown() {
  Adopt();
  AfterStart([this] { StopWith(plan_.stop_signal, plan_.grace); });
}

void ExternalController::OnTerminate() {
  AfterStart([this] { StopWith(SIGKILL, program_->options().timeout); });
}

void ExternalController::StopWith(int signal, Duration patience) {
  call_ = program_->Call(wire::Executor::kSignal, SignalFor(request_.id(), signal),
                         program_->options().timeout,
                         Resume([this, signal, patience](const Result<wire::Empty>& sent) {
                           if (!sent.ok()) return EndStop(sent.status());
                           AwaitStop(signal, program_->now() + patience);
                         }));
}

void ExternalController::AwaitStop(int signal, SteadyTime deadline) {
  const Duration left = deadline - program_->now();
  if (left <= Duration::zero()) {
    if (signal != SIGKILL) return StopWith(SIGKILL, program_->options().timeout);
    return EndStop({Code::kDeadlineExceeded, "the task has not exited after signal 9"});
  }
  call_ = program_->Call(wire::Executor::kWait, request_, left,
                         Resume([this, signal, deadline](const Result<wire::TaskStatus>& status) {
                           if (status.status().code() == Code::kNotFound)
                             return EndStop(status.status());
                           if (status.ok() && status->has_exit_code()) {
                             tasks_->Set(request_.id(), *status);
                             return EndStop(Status::Ok());
                           }
                           // The grace period continues across a restart of the program.
                           SetTimer(std::min(kWaitRetryDelay, deadline - program_->now()),
                                    [this, signal, deadline] { AwaitStop(signal, deadline); });
                         }));
}

// Finishes the operation that stops the task. After any error but NotFound, the task may still run,
// so the agent is told to retry.
void ExternalController::EndStop(const Status& error) {
  if (error.code() == Code::kNotFound) tasks_->Forget(request_.id());
  UpdateContainerStatus();
  if (!error.ok() && error.code() != Code::kNotFound) return Finish(StepResult::Retry(error));
  // Wait until the task's resources are released. An interrupted start may still be about to
  // connect the task, and that must happen before the agent disconnects the task.
  resources_->Release(request_.id(), Resume([this] { Finish(StepResult::Ok()); }));
}

void ExternalController::OnRemove() {
  AfterStart([this] {
    // Mark the task as unwanted first. If the removal fails and the agent stops retrying,
    // KnownTasks removes the task when the restarted program lists it.
    tasks_->Release(request_.id());
    call_ = program_->Call(wire::Executor::kRemove, request_, program_->options().timeout,
                           Resume([this](const Result<wire::Empty>& removed) {
                             if (!removed.ok() && removed.status().code() != Code::kNotFound)
                               return EndStop(removed.status());
                             tasks_->Forget(request_.id());
                             UpdateContainerStatus();
                             resources_->Remove(
                                 request_.id(), Resume([this](const Status& freed) {
                                   End(freed.ok() ? StepResult::Ok() : StepResult::Retry(freed));
                                 }));
                           }));
  });
}

void ExternalController::OnInterrupt() {
  acquiring_.reset();
  health_.reset();
  reconnect_.reset();
  kill_.reset();
  if (call_) std::exchange(call_, nullptr)->Cancel();
}

void ExternalController::UpdateContainerStatus() {
  const wire::TaskStatus* known = tasks_->Find(request_.id());
  if (known == nullptr) return SetStatus(std::nullopt);
  pb::ContainerStatus container;
  container.set_container_id(request_.id());
  container.set_pid(known->has_exit_code() ? 0 : known->pid());
  container.set_exit_code(known->exit_code());
  SetStatus(std::move(container), plan_.message.has_network() ? published_ : plan_.ports);
}

std::shared_ptr<void> ExternalController::Logs(bool follow, std::int64_t tail,
                                               std::int64_t since_unix_nanos,
                                               Function<void(LogLine)> line,
                                               Function<void(Status)> done) noexcept {
  return ReadLogs(program_, request_.id(), follow, tail, since_unix_nanos, std::move(line),
                  std::move(done));
}

void ExternalController::Exec(ExecOptions options, StreamOpened opened) noexcept {
  Post([this, options = std::move(options), opened = std::move(opened)]() mutable {
    opened(OpenExec(*program_, request_.id(), options));
  });
}

void ExternalController::ConnectPort(std::uint16_t port, StreamOpened opened) noexcept {
  Post([this, port, opened = std::move(opened)]() mutable {
    // Without a network from this node, the task may be running on another machine.
    if (!plan_.message.has_network()) {
      return opened(
          Status(Code::kUnimplemented,
                 "an external executor forwards ports only to a task that has a network"));
    }
    const base::Fd network(
        open(plan_.message.network().namespace_path().c_str(), O_RDONLY | O_CLOEXEC));
    if (!network) return opened(task_io::NotRunning());
    auto channel = task_io::PortChannel(network, port);
    if (!channel.ok()) return opened(channel.status());
    resources_->pump().Open(*std::move(channel), std::move(opened));
  });
}

void ExternalController::Usage(Function<void(Result<TaskUsage>)> done) noexcept {
  auto answered = [limit = memory_limit_,
                   done = std::move(done)](const Result<wire::TaskUsage>& answer) mutable {
    const Code code = answer.status().code();
    if (code == Code::kUnimplemented) {
      return done(Status(code, "the executor's program does not report what its tasks use"));
    }
    if (code == Code::kNotFound) {
      return done(Status(Code::kFailedPrecondition, "the task does not run"));
    }
    if (!answer.ok()) return done(answer.status());
    TaskUsage usage;
    usage.cpu_nanos = answer->cpu_nanos();
    usage.memory_bytes = answer->memory_bytes();
    usage.memory_limit_bytes = limit;
    usage.processes = answer->processes();
    done(usage);
  };
  // Capture no `this`: the answer may arrive after the controller has been closed.
  program_->loop()->Post([program = program_, request = request_,
                          answered = std::move(answered)]() mutable {
    program->Call(wire::Executor::kUsage, request, program->options().timeout, std::move(answered));
  });
}

}  // namespace swarm::executor_external
