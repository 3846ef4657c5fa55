// The part of ProcessController that connects a task to its networks.
#include <chrono>
#include <utility>

#include "supervisor/launch.h"
#include "supervisor/process_controller.h"

namespace swarm::supervisor {
namespace {

// The delay before a failed reconnection of a running task is retried.
constexpr Duration kReconnectDelay = std::chrono::seconds(5);

}  // namespace

std::int32_t ProcessController::NetworkHolder(const ProcessView& view) const {
  return core_->rules().containers ? view.record.process : view.record.supervisor;
}

void ProcessController::ConnectAndAwait(const ProcessView& view) {
  if (!network_ || network_->connected() || !view.alive()) return Await(Then::kHealthy, view);
  if (view.state == ProcessState::kUnconnected) {
    if (const Status all = network_->Check(); !all.ok()) return OnConnected(all);
  }
  network_->Connect(NetworkHolder(view), Resume([this](const Result<ConnectedTask>& connected) {
                      OnConnected(connected);
                    }));
}

void ProcessController::OnConnected(const Result<ConnectedTask>& connected) {
  const Status status = network_->Take(connected, folder_);
  if (status.ok()) return Await(Then::kHealthy, InspectProcess());
  // After a temporary error, leave the command waiting for its network, and have the agent retry.
  if (status.code() == Code::kUnavailable) return Finish(StepResult::Retry(status));
  const ProcessView view = InspectProcess();
  KillTask(view.record);
  connect_error_ = status;
  Await(Then::kReportUnconnected, view);
}

void ProcessController::Reconnect(const ProcessView& view) {
  if (!network_ || network_->connected() || !view.alive()) return;
  network_->Connect(NetworkHolder(view), Resume([this](const Result<ConnectedTask>& connected) {
                      const Status status = network_->Take(connected, folder_);
                      InspectProcess();  // updates the published ports in the task's status
                      if (status.ok()) return;
                      core_->logger().Warn(
                          "A running task cannot be connected to its networks again",
                          {{"task.id", task_id_}, {"error", status.ToString()}});
                      // Retry, unless the task is being stopped.
                      if (then_ == Then::kReportOutcome)
                        SetTimer(kReconnectDelay, [this] { Reconnect(InspectProcess()); });
                    }));
}

}  // namespace swarm::supervisor
