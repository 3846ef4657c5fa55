// A container's run: its start, its health, its end.
#include <csignal>
#include <utility>

#include "base/foreign_texts.h"
#include "conditions/task_notes.h"
#include "conditions/task_status.h"
#include "container_name.h"
#include "core.h"
#include "jobs/completion.h"
#include "model/service.h"
#include "task_io/messages.h"
#include "task_io/stop_request.h"

namespace swarm::executor_docker {
namespace {

constexpr int kSlowStartCalls = 5;
constexpr const char* kUnhealthy = "dockerexec: unhealthy container";
constexpr const char* kDestroyed = "dockerexec: container destroyed";

pb::ContainerStatus StatusOf(const ContainerView& view) {
  pb::ContainerStatus out;
  out.set_container_id(view.id);
  out.set_pid(view.pid);
  out.set_exit_code(view.exit_code);
  return out;
}

// Returns false if the executor must itself stop the unhealthy container.
bool AskAgentToStop(Handle& handle, const ContainerView& view) {
  if (!model::Of(*handle.task).Has(option::kPreStop)) return false;
  handle.Report(task_io::StopRequest(task_io::WithHealthOutput(kUnhealthy, view.health_output)));
  return true;
}

// Of one that has ended.
StepResult Outcome(const ContainerView& view, const std::string& unhealthy) {
  StepResult result;
  result.exit_code = view.exit_code;
  result.container = StatusOf(view);
  if (!unhealthy.empty()) {
    // Stopped for that: however it ended, it has failed.
    result.status = {Code::kUnknown, unhealthy};
    return result;
  }
  if (view.exit_code == 0) return result;
  std::string text = conditions::ExitError(view.exit_code);
  if (!view.error.empty()) {
    text += ": " + view.error;
  } else if (view.out_of_memory) {
    text = conditions::OutOfMemoryError(view.exit_code, view.exit_code == 128 + SIGKILL);
  }
  result.status = {Code::kUnknown, std::move(text)};
  return result;
}

// Of one whose program never began, since it ended before it was connected to its networks.
StepResult NotStarted(const ContainerView& view) {
  constexpr int kNotExecutable = 126;
  constexpr int kNotFound = 127;
  StepResult result = Outcome(view, "");
  const bool is_path = view.program.find('/') != std::string::npos;
  const char* why = view.exit_code == kNotExecutable ? "it cannot be executed"
                    : view.exit_code != kNotFound    ? nullptr
                    : is_path                        ? "no such file or directory"
                                                     : "executable file not found in $PATH";
  if (why) {
    result.status = {Code::kUnknown,
                     "starting container failed: exec: \"" + view.program + "\": " + why};
  }
  return result;
}

bool Ended(const ContainerView& view) {
  return view.state == RunState::kExited || view.state == RunState::kRemoving;
}

bool LacksClient(const Handle& handle) {
  return model::Of(*handle.task).NeedsClient() && !(handle.client && handle.client->connected);
}

// The engine tells of no further checks of an unhealthy container.
constexpr auto kExcusedPoll = std::chrono::seconds(1);

// Whether the container is unhealthy only because of failures that the agent excuses.
bool IsExcused(Handle& handle, const ContainerView& view) {
  if (view.health != Health::kUnhealthy) {
    handle.excused_checks = handle.seen_failed_checks = 0;
    return false;
  }
  const std::int64_t before = std::exchange(handle.seen_failed_checks, view.failed_checks);
  // At the first look, it is not known when the failures began.
  const Duration age = before == 0 ? Duration(std::chrono::minutes(5)) : 2 * kExcusedPoll;
  if (handle.is_excused && handle.is_excused(age, static_cast<int>(view.pid)))
    handle.excused_checks += view.failed_checks - before;
  return view.failed_checks - handle.excused_checks < view.check_retries;
}

}  // namespace

// The agent gives up on a removal while the engine is away, and then no longer waits for that task.
Status Core::CheckSlotIsFree(const pb::Task& task) const {
  const std::string& service = task.service_annotations().name();
  for (const auto& [id, earlier] : unfinished_) {
    if (id == task.id() || service.empty() ||
        (earlier->looked && earlier->seen != RunState::kRunning))
      continue;
    if (earlier->task->slot() == task.slot() &&
        earlier->task->service_annotations().name() == service) {
      return {Code::kAborted, "waiting for the slot's earlier task " + id + " to end"};
    }
  }
  return Status::Ok();
}

Async<StepResult> Core::Begin(Handle& handle) {
  Look look = co_await Inspect(handle);
  if (!look.ok()) co_return LookFailure(look.reply);
  if (!look.view) co_return Fail(kDestroyed);
  const bool again =
      look.view->state == RunState::kExited && to_start_again_.contains(handle.task_id);
  if (look.view->state == RunState::kCreated || again) {
    StepResult followed = co_await FollowNamespaceNote(handle, *look.view);
    if (!followed.status.ok()) co_return followed;
    while (LacksClient(handle)) co_await handle.changed.gate().Next();
    const Status slot = CheckSlotIsFree(*handle.task);
    if (!slot.ok()) co_return StepResult::Retry(slot);
    (void)co_await TakeContainerName(*link_, handle.task, handle.container_id, /*is_ready=*/false);
    StepResult started = co_await SendStart(handle);
    if (!started.status.ok()) co_return started;
    to_start_again_.erase(handle.task_id);
    if (handle.client && handle.client->terminal) {
      engine::Request resize =
          engine::Request::Post("/containers/" + engine::Escape(handle.container_id) + "/resize");
      resize.query.emplace_back("h", std::to_string(handle.client->terminal->rows));
      resize.query.emplace_back("w", std::to_string(handle.client->terminal->columns));
      (void)co_await link_->Ask(std::move(resize));
    }
    co_return co_await AwaitHealth(handle);
  }
  // Started before: by us, whose answer was lost, or before a restart of this process.
  if (look.view->state == RunState::kRunning) co_return co_await AwaitHealth(handle);
  co_return StepResult::Ok();
}

Async<StepResult> Core::SendStart(Handle& handle) {
  for (bool again = false;; again = true) {
    engine::Request request =
        engine::Request::Post("/containers/" + engine::Escape(handle.container_id) + "/start");
    request.timeout = kSlowStartCalls * parts_.options.engine.call_timeout;
    const engine::Reply reply = co_await Make(std::move(request));
    if (reply.ok()) co_return StepResult::Ok();
    const bool no_network =
        reply.failure == engine::Failure::kNotFound &&
        foreign::Says(reply.engine_message, foreign::Phrase::kEngineNamesNetwork);
    if (!no_network || again || handle.task->networks_size() == 0) {
      StepResult failed = FailureOf(reply, "starting container failed");
      if (!failed.temporary) (void)co_await Inspect(handle);
      co_return failed;
    }
    // It went with the last container that used it.
    StepResult networks = co_await EnsureNetworks(handle);
    if (!networks.status.ok()) co_return networks;
  }
}

// Ends at once for a container that has no way to tell its health.
Async<StepResult> Core::AwaitHealth(Handle& handle) {
  while (true) {
    const Look look = co_await Inspect(handle);
    if (!look.ok()) co_return LookFailure(look.reply);
    if (!look.view) co_return Fail(kDestroyed);
    if (Ended(*look.view)) {
      if (!HasBegun(handle, *look.view)) co_return NotStarted(*look.view);
      StepResult result = Outcome(*look.view, handle.unhealthy);
      // Without a check it has started, however shortly; waiting for it tells how it ended.
      if (look.view->health == Health::kNone) co_return StepResult::Ok();
      co_return result;
    }
    if (NeedsConnection(handle, *look.view)) {
      StepResult connected = co_await ConnectContainer(handle, *look.view);
      if (!connected.status.ok()) co_return connected;
      continue;
    }
    if (look.view->health == Health::kNone || look.view->health == Health::kHealthy) {
      co_return StepResult::Ok();
    }
    if (handle.on_running) handle.on_running();
    handle.Report(conditions::TextOf(conditions::TaskReason::kStarted));
    if (IsExcused(handle, *look.view)) {
      (void)co_await Pause(scope_, kExcusedPoll);
      continue;
    }
    if (look.view->health == Health::kUnhealthy) {
      if (model::Of(*handle.task).Value(option::kMayStartUnhealthy)) {
        handle.Report(task_io::WithHealthOutput(
            conditions::TextOf(conditions::TaskReason::kUnhealthySinceStart),
            look.view->health_output));
      } else if (!AskAgentToStop(handle, *look.view)) {
        co_return co_await Unhealthy(handle, *look.view);
      }
    }
    if (!handle.changed.raised()) co_await handle.changed.gate().Next();
  }
}

Async<StepResult> Core::Wait(Handle& handle) {
  for (bool is_first = true;; is_first = false) {
    const Look look = co_await Inspect(handle);
    if (!look.ok()) co_return LookFailure(look.reply);
    if (!look.view) co_return Fail(kDestroyed);
    if (Ended(*look.view)) {
      StepResult result = Outcome(*look.view, handle.unhealthy);
      if (result.status.ok() && (handle.signalled || handle.lost_engine) &&
          model::Of(*handle.task).Value(option::kMayComplete)) {
        result.status = {Code::kUnknown, jobs::kStoppedFromOutside};
      }
      co_return result;
    }
    handle.lost_engine = false;
    if (is_first)
      (void)co_await TakeContainerName(*link_, handle.task, handle.container_id, /*is_ready=*/true);
    if (handle.image.name.empty()) {
      const bool adopted = co_await AdoptImage(handle, look.view->image_id);
      if (adopted) handle.image.name = look.view->image_id;
    }
    if (look.view->state == RunState::kCreated) {
      const std::string& why = look.view->error;
      co_return Fail("the container was never started" + (why.empty() ? "" : ": " + why));
    }
    // It went during the start, or with an earlier swarmd.
    if (LacksClient(handle)) {
      StepResult killed = co_await Terminate(handle);
      if (!killed.status.ok()) co_return killed;
      continue;
    }
    // After a restart of swarmd, or of the container by somebody else.
    if (NeedsConnection(handle, *look.view)) {
      StepResult connected = co_await ConnectContainer(handle, *look.view);
      if (!connected.status.ok()) co_return connected;
      continue;
    }
    if (handle.on_running) handle.on_running();
    if (IsExcused(handle, *look.view)) {
      (void)co_await Pause(scope_, kExcusedPoll);
      continue;
    }
    const bool is_unhealthy = look.view->health == Health::kUnhealthy;
    const bool is_last =
        !conditions::NoteOf(handle.task->annotations(), conditions::SlotNote::kLastAttempt).empty();
    if (model::Of(*handle.task).KeepsUnhealthyTask(is_last)) {
      handle.Report(is_unhealthy
                        ? task_io::WithHealthOutput(
                              conditions::TextOf(conditions::TaskReason::kUnhealthyButKept),
                              look.view->health_output)
                        : conditions::TextOf(conditions::TaskReason::kStarted));
    } else if (is_unhealthy && !AskAgentToStop(handle, *look.view)) {
      co_return co_await Unhealthy(handle, *look.view);
    }
    if (!handle.changed.raised()) co_await handle.changed.gate().Next();
  }
}

// Stops it. If the engine goes away meanwhile, the next look finds it stopped.
Async<StepResult> Core::Unhealthy(Handle& handle, const ContainerView& container) {
  handle.unhealthy = task_io::WithHealthOutput(kUnhealthy, container.health_output);
  StepResult stopped = co_await Shutdown(handle);
  if (stopped.temporary) co_return stopped;
  StepResult result = Fail(handle.unhealthy);
  result.container = stopped.container;
  result.exit_code = stopped.exit_code;
  co_return result;
}

}  // namespace swarm::executor_docker
