// A container's end by our will, and the removal of what it leaves.
#include <chrono>
#include <utility>

#include "container_name.h"
#include "core.h"
#include "create_body.h"

namespace swarm::executor_docker {
namespace {

// What the engine needs beyond the grace period to kill and to tidy up.
constexpr Duration kStopMargin = std::chrono::seconds(60);
// An engine tries for some seconds to remove files that are in use, and then says so.
constexpr int kSlowStopCalls = 5;
constexpr Duration kRemovalPause = std::chrono::milliseconds(500);
constexpr int kRemovalLooks = 60;

}  // namespace

Async<StepResult> Core::SendStop(std::string container, std::chrono::seconds grace) {
  engine::Request request =
      engine::Request::Post("/containers/" + engine::Escape(container) + "/stop");
  request.query.emplace_back("t", std::to_string(grace.count()));
  request.timeout = grace + kStopMargin;
  const engine::Reply reply = co_await link_->Ask(std::move(request));
  if (reply.ok() || reply.failure == engine::Failure::kNotFound) co_return StepResult::Ok();
  StepResult failed = FailureOf(reply, "stopping the container failed");
  // It still runs, so the task has not ended in any way: the engine is asked again.
  failed.temporary = true;
  co_return failed;
}

Async<StepResult> Core::Shutdown(Handle& handle) {
  Look look = co_await Inspect(handle);
  if (!look.ok()) co_return LookFailure(look.reply);
  if (!look.view) co_return StepResult::Ok();
  if (look.view->state == RunState::kRunning) {
    // Whoever waits for the container's exit may then use its name at once.
    (void)co_await GiveUpContainerName(*link_, handle.task, handle.container_id);
    StepResult stopped = co_await SendStop(handle.container_id, GraceOf(*handle.task));
    if (!stopped.status.ok()) co_return stopped;
    look = co_await Inspect(handle);
    if (!look.ok()) co_return LookFailure(look.reply);
  }
  StepResult result;
  if (look.view && look.view->state == RunState::kExited) result.exit_code = look.view->exit_code;
  result.container = handle.status;
  // The cluster forgets such a task once it has stopped. Whoever waits for that finds nothing left.
  if (handle.task->desired_state() == pb::REMOVE) (void)co_await Remove(handle);
  co_return result;
}

void Core::StopAgain(Handle& handle, const std::string& container) {
  if (handle.stopping_again.busy()) return;
  parts_.log.Info("stopping a container that runs although its task has ended",
                  {{"container.id", container}, {"task.id", handle.task_id}});
  // After a failure, the next regular look finds the container again.
  handle.stopping_again.Run(SendStop(container, GraceOf(*handle.task)), [](const StepResult&) {});
}

Async<StepResult> Core::Terminate(Handle& handle) {
  Look look = co_await Inspect(handle);
  if (!look.ok()) co_return LookFailure(look.reply);
  if (!look.view || look.view->state != RunState::kRunning) co_return StepResult::Ok();
  engine::Request request =
      engine::Request::Post("/containers/" + engine::Escape(handle.container_id) + "/kill");
  const engine::Reply reply = co_await link_->Ask(std::move(request));
  // It may have ended by itself meanwhile.
  const bool gone =
      reply.failure == engine::Failure::kNotFound || reply.failure == engine::Failure::kConflict;
  if (!reply.ok() && !gone) co_return FailureOf(reply, "killing the container failed");
  while (true) {
    look = co_await Inspect(handle);
    if (!look.ok()) co_return LookFailure(look.reply);
    if (!look.view || look.view->state != RunState::kRunning) co_return StepResult::Ok();
    if (!handle.changed.raised()) co_await handle.changed.gate().Next();
  }
}

Async<StepResult> Core::SendRemove(std::string container, MountedVolumes mounted) {
  const Result<bool> spares = co_await volumes_->HasAdoptedVolume(std::move(mounted));
  if (!spares.ok()) co_return StepResult::Retry(spares.status());
  for (int looks = 0; looks < kRemovalLooks; ++looks) {
    engine::Request request = engine::Request::Delete("/containers/" + engine::Escape(container));
    request.query.emplace_back("v", *spares ? "0" : "1");
    request.query.emplace_back("force", "1");
    request.timeout = kSlowStopCalls * parts_.options.engine.call_timeout;
    const engine::Reply reply = co_await link_->Ask(std::move(request));
    if (reply.ok() || reply.failure == engine::Failure::kNotFound) co_return StepResult::Ok();
    // Somebody else removes it.
    if (reply.failure != engine::Failure::kConflict) {
      co_return FailureOf(reply, "removing the container failed");
    }
    (void)co_await Pause(scope_, kRemovalPause);
  }
  co_return Fail("removing the container does not finish");
}

// The container first: what it still uses cannot go before.
Async<StepResult> Core::Remove(Handle& handle) {
  handle.removal = Removal::kBegun;
  to_start_again_.erase(handle.task_id);
  Look look = co_await Inspect(handle);
  if (!look.ok()) co_return LookFailure(look.reply);
  if (look.view) {
    if (look.view->state == RunState::kRunning) {
      StepResult stopped = co_await SendStop(handle.container_id, GraceOf(*handle.task));
      if (stopped.status.code() == Code::kUnavailable) co_return stopped;
      // Removal uses force, so it need not wait for more.
    }
    StepResult removed = co_await SendRemove(handle.container_id, look.view->volumes);
    if (!removed.status.ok()) co_return removed;
    Record(handle, nullptr);
  }
  if (parts_.machine.payloads) parts_.machine.payloads->Remove(*handle.task);
  if (retained_) retained_->erase(handle.task_id);
  (void)co_await RemoveNetworks(handle);
  handle.removal = Removal::kDone;
  co_return StepResult::Ok();
}

}  // namespace swarm::executor_docker
