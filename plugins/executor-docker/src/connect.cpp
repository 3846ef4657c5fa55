// Connects a running container to its task's networks before its program starts. Until then, the
// container waits in the *gate*, helper/swarm_gate.cpp.
#include <utility>

#include "attachment/start_gate.h"
#include "core.h"
#include "name_files.h"
#include "swarm/backoff.h"

namespace swarm::executor_docker {
namespace {

// The pauses between attempts to open the gate, while its program is not yet reading its pipe.
constexpr Backoff kGatePauses(std::chrono::milliseconds(5), std::chrono::seconds(1));
// A busy engine may report a container as running for this long after its process has exited.
constexpr Duration kEngineLag = std::chrono::seconds(10);

bool SameStart(const Look& look, const ContainerView& before) {
  return look.view && look.view->state == RunState::kRunning &&
         look.view->started_at == before.started_at;
}

}  // namespace

bool Core::Connects(const pb::Task& task) const {
  return parts_.machine.networks && parts_.machine.networks->Carries(task);
}

bool Core::NeedsConnection(const Handle& handle, const ContainerView& container) {
  return container.gated && handle.connected_start != container.started_at;
}

bool Core::HasBegun(const Handle& handle, const ContainerView& container) const {
  return !NeedsConnection(handle, container) ||
         (parts_.machine.payloads &&
          attachment::WasOpened(parts_.machine.payloads->FolderOf(*handle.task) + kPipeName,
                                container.started_at));
}

// Connects the container after each of its starts, and again after a restart of swarmd, even if its
// program is already running, because the node's networks may have been restarted too.
Async<StepResult> Core::ConnectContainer(Handle& handle, const ContainerView& container) {
  auto connected = co_await ConnectNamespace(handle, container);
  Status status = connected.status();
  for (Backoff pauses = kGatePauses; status.ok();) {
    const auto opened = attachment::OpenGate(
        parts_.machine.payloads->FolderOf(*handle.task) + kPipeName, container.started_at);
    status = opened.status();
    if (opened.ok() && *opened) {
      handle.connected_start = container.started_at;
      handle.published = std::move(connected->ports);
      co_return StepResult::Ok();
    }
    if (!opened.ok()) break;
    (void)co_await Pause(scope_, pauses.Next());
    const Look look = co_await Inspect(handle);
    if (!look.ok()) co_return LookFailure(look.reply);
    if (!SameStart(look, container)) co_return StepResult::Ok();
  }
  Duration waited = Duration::zero();
  for (Backoff pauses = kGatePauses;;) {
    const Duration pause = pauses.Next();
    const Look look = co_await Inspect(handle);
    if (!look.ok()) co_return LookFailure(look.reply);
    // The container has exited, which explains the failure.
    if (!SameStart(look, container)) co_return StepResult::Ok();
    if (waited >= kEngineLag || attachment::CheckProcess(ProcessOf(container), container.id).ok())
      break;
    (void)co_await Pause(scope_, pause);
    waited += pause;
  }
  co_return co_await NotConnected(handle, container, status);
}

std::string Core::ProcessOf(const ContainerView& container) const {
  return parts_.machine.proc + "/" + std::to_string(container.pid);
}

Async<Result<ConnectedTask>> Core::ConnectNamespace(Handle& handle,
                                                    const ContainerView& container) {
  if (!parts_.machine.networks || !parts_.machine.payloads) {
    co_return Status(Code::kFailedPrecondition,
                     "the node has no networks for containers any more; see its configuration");
  }
  const std::string process = ProcessOf(container);
  if (Status seen = attachment::CheckProcess(process, container.id); !seen.ok()) co_return seen;
  constexpr std::size_t kShortId = 12;
  ConnectRequest request{*handle.task, process + "/ns/net", {container.id.substr(0, kShortId)}};
  if (container.hostname != request.names.front()) request.names.push_back(container.hostname);
  const Future<Result<ConnectedTask>> answer;
  parts_.machine.networks->Connect(std::move(request), answer.Callback());
  auto connected = co_await answer;
  if (!connected.ok()) co_return connected;
  // The PID may have been reused meanwhile.
  if (Status seen = attachment::CheckProcess(process, container.id); !seen.ok()) co_return seen;
  // A program that runs, such as a VPN, may have chosen other name servers.
  if (HasBegun(handle, container)) co_return connected;
  const Status written = HasOwnNameFiles(*handle.task)
                             ? WriteOwnNameFiles(*handle.task, container, *connected)
                             : WriteNames(container, *connected);
  if (!written.ok()) co_return written;
  co_return connected;
}

// Handles a failure to connect. A container whose program runs is left alone. A container that
// waits at the gate is stopped, unless the networks are only temporarily unavailable.
Async<StepResult> Core::NotConnected(Handle& handle, const ContainerView& container,
                                     Status status) {
  status = status.WithContext("connecting the container to its networks failed");
  if (status.code() == Code::kUnavailable || HasBegun(handle, container)) {
    co_return StepResult::Retry({Code::kAborted, status.message()});
  }
  StepResult stopped = co_await SendStop(handle.container_id, std::chrono::seconds(0));
  if (!stopped.status.ok()) co_return stopped;
  (void)co_await Inspect(handle);
  co_return StepResult::Failed(status);
}

}  // namespace swarm::executor_docker
