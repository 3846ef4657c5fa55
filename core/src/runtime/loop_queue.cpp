#include "runtime/loop_queue.h"

#include <algorithm>
#include <utility>

#include "runtime/steady_now.h"
#include "swarm/check.h"

namespace swarm::runtime {

namespace {

// Callbacks a loop runs before others get their turn.
constexpr std::size_t kTurn = 256;

thread_local const LoopQueue* current_queue = nullptr;

}  // namespace

void LoopQueue::Post(Function<void()> fn) {
  bool wake = false;
  {
    const std::lock_guard lock(mutex_);
    if (stopped_) return;  // `fn` is the caller's parameter: destroyed after the lock
    pending_.push_back(std::move(fn));
    wake = !std::exchange(scheduled_, true);
  }
  if (wake) pool_.Submit([self = shared_from_this()] { self->Run(); });
}

bool LoopQueue::InLoop() const { return current_queue == this; }

void LoopQueue::Stop() {
  SWARM_CHECK(!InLoop(), "a loop is not stopped from its own callbacks");
  std::vector<Function<void()>> dropped;
  std::vector<Function<void()>> dropped_batch;
  std::unique_lock lock(mutex_);
  stopped_ = true;
  dropped.swap(pending_);
  idle_.wait(lock, [this] { return !running_; });
  dropped_batch.swap(batch_);
  next_ = 0;
}

LoopQueue::Load LoopQueue::Look() const {
  const SteadyTime now = SteadyNow();
  const std::lock_guard lock(mutex_);
  return {pending_.size() + taken_, done_.load(std::memory_order_relaxed),
          running_ ? std::max(now - turn_began_, Duration(1)) : Duration()};
}

void LoopQueue::Run() {
  // Once a turn: a look at the clock for each callback would cost as much as a short callback.
  const SteadyTime now = SteadyNow();
  {
    const std::lock_guard lock(mutex_);
    if (stopped_) return;
    running_ = true;
    if (batch_.empty()) batch_.swap(pending_);
    taken_ = batch_.size() - next_;
    turn_began_ = now;
  }
  current_queue = this;
  const LoopOwner owner(owner_);
  const std::size_t end = std::min(batch_.size(), next_ + kTurn);
  while (next_ < end && !stopped_) {
    Function<void()> fn = std::move(batch_[next_++]);
    fn();
    done_.store(done_.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
  }
  if (next_ == batch_.size()) {
    batch_.clear();
    next_ = 0;
    // A burst does not keep its memory.
    if (batch_.capacity() > 4 * kTurn) batch_.shrink_to_fit();
  }
  current_queue = nullptr;
  bool more = false;
  {
    const std::lock_guard lock(mutex_);
    running_ = false;
    taken_ = batch_.size() - next_;
    more = !stopped_ && (!batch_.empty() || !pending_.empty());
    scheduled_ = more;
    // Under the lock: once Stop has seen it, the queue may be gone.
    idle_.notify_all();
  }
  if (more) pool_.SubmitNext([self = shared_from_this()] { self->Run(); });
}

}  // namespace swarm::runtime
