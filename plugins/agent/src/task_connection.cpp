#include "task_connection.h"

#include <chrono>
#include <utility>

namespace swarm::agent {
namespace {

// Network plugins wait up to ten seconds for other nodes, and may be busy before that.
constexpr Duration kLongestWithdrawal = std::chrono::seconds(20);
constexpr Duration kLongestDisconnection = std::chrono::seconds(4);

}  // namespace

TaskConnection::TaskConnection(Loop& loop, std::weak_ptr<Loop> weak_loop, TaskNetworks& networks,
                               std::string task_id, bool known)
    : loop_(loop),
      weak_loop_(std::move(weak_loop)),
      networks_(networks),
      task_id_(std::move(task_id)),
      stage_(known ? Stage::kKnown : Stage::kUnknown) {}

void TaskConnection::Announce() {
  if (stage_ > Stage::kKnown || std::exchange(announced_, true)) return;
  stage_ = Stage::kKnown;
  networks_.Announce(task_id_);
}

bool TaskConnection::Withdraw(Function<void()> then) {
  if (stage_ == Stage::kKnown) {
    stage_ = Stage::kWithdrawing;
    networks_.Withdraw(task_id_, CallbackToAdvance(Stage::kWithdrawn));
  }
  if (stage_ != Stage::kWithdrawing) return true;
  then_ = std::move(then);
  return false;
}

bool TaskConnection::Disconnect(Function<void()> then) {
  if (stage_ < Stage::kDisconnecting) {
    // The task has exited by itself, so there is no reason to wait for the withdrawal.
    if (stage_ == Stage::kKnown) networks_.Withdraw(task_id_, [] {});
    stage_ = Stage::kDisconnecting;
    networks_.Disconnect(task_id_, CallbackToAdvance(Stage::kDisconnected));
  }
  if (stage_ == Stage::kDisconnected) return true;
  then_ = std::move(then);
  return false;
}

Function<void()> TaskConnection::CallbackToAdvance(Stage next) {
  const Duration longest = next == Stage::kWithdrawn ? kLongestWithdrawal : kLongestDisconnection;
  timeout_ = loop_.After(longest, [this, next] {
    auto fired = std::move(timeout_);
    AdvanceTo(next);
  });
  return Bind(weak_loop_, weak_from_this(), [this, next] { AdvanceTo(next); });
}

void TaskConnection::AdvanceTo(Stage next) {
  if (stage_ >= next) return;
  stage_ = next;
  timeout_.reset();
  if (then_) std::exchange(then_, nullptr)();
}

}  // namespace swarm::agent
