#include "task_connection.h"

#include <chrono>
#include <functional>
#include <utility>

#include "task_runner.h"

namespace swarm::agent {
namespace {

// Network plugins wait up to ten seconds for other nodes, and may be busy before that.
constexpr Duration kLongestWithdrawal = std::chrono::seconds(20);
constexpr Duration kLongestDisconnection = std::chrono::seconds(4);

}  // namespace

Async<Status> TaskConnection::AfterStart(TaskRunner& /*task*/) {
  known_ = true;
  networks_.Announce(task_id_);
  co_return {};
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
