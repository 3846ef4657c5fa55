#include "task_connection.h"

#include <chrono>
#include <functional>
#include <utility>

#include "conditions/task_notes.h"
#include "conditions/task_status.h"
#include "task_runner.h"

namespace swarm::agent {
namespace {

// Network plugins wait up to ten seconds for other nodes, and may be busy before that.
constexpr Duration kLongestWithdrawal = std::chrono::seconds(20);
constexpr Duration kLongestDisconnection = std::chrono::seconds(4);

}  // namespace

TaskConnection::TaskConnection(TaskNetworks& networks, const pb::Task& task)
    : networks_(networks),
      task_id_(task.id()),
      awaits_ports_(
          !conditions::NoteOf(task.annotations(), conditions::SlotNote::kAwaitsPorts).empty()),
      known_(task.status().state() == pb::RUNNING) {}

Async<Status> TaskConnection::AfterStart(TaskRunner& task) {
  known_ = true;
  const pb::TaskStatus& status = task.status();
  is_held_ = awaits_ports_ && (status.state() != pb::RUNNING ||
                               conditions::AwaitsPort(status.state(), status.message()));
  if (!is_held_) networks_.Announce(task_id_);
  co_return {};
}

void TaskConnection::Amend(TaskRunner& task, const StepResult& /*result*/, pb::TaskStatus* status) {
  if (!is_held_ || task.is_stopping() || status->state() != pb::RUNNING ||
      conditions::AwaitsPort(status->state(), status->message()))
    return;
  is_held_ = false;
  networks_.Announce(task_id_);
}

Async<Status> TaskConnection::BeforeStop(TaskRunner& task) {
  if (!std::exchange(known_, false)) co_return {};
  const Future<Status> over;
  const auto done = std::bind_front(over.Callback(), Status());
  const auto timeout = task.loop().After(kLongestWithdrawal, done);
  networks_.Withdraw(task_id_, done);
  co_return co_await over;
}

Async<Status> TaskConnection::AfterExit(TaskRunner& task) {
  // The task has exited by itself, so there is no reason to wait for the withdrawal.
  if (std::exchange(known_, false)) networks_.Withdraw(task_id_, [] {});
  const Future<Status> over;
  const auto done = std::bind_front(over.Callback(), Status());
  const auto timeout = task.loop().After(kLongestDisconnection, done);
  networks_.Disconnect(task_id_, done);
  co_return co_await over;
}

}  // namespace swarm::agent
