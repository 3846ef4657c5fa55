// Keeps a call to an engine until it has ended.
#pragma once

#include <mutex>
#include <utility>

#include "engine_client/client.h"

namespace swarm::dockerapi {

// Threading: [any].
class HeldCall {
 public:
  void Hold(engine::CallHandle call) {
    std::unique_lock lock(mutex_);
    if (state_ == State::kUnderWay) {
      call_ = std::move(call);
    } else if (state_ == State::kCancelled) {
      lock.unlock();
      call->Cancel();
    }
  }
  // The call's `done` says so.
  void Release() { End(State::kEnded); }
  void Cancel() {
    if (const auto call = End(State::kCancelled)) call->Cancel();
  }

 private:
  enum class State : unsigned char { kUnderWay, kCancelled, kEnded };

  // It is destroyed without the lock.
  engine::CallHandle End(State state) {
    const std::lock_guard lock(mutex_);
    state_ = state;
    return std::move(call_);
  }

  std::mutex mutex_;
  engine::CallHandle call_;         // guarded by mutex_
  State state_ = State::kUnderWay;  // guarded by mutex_
};

}  // namespace swarm::dockerapi
