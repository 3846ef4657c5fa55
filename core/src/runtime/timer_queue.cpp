#include "runtime/timer_queue.h"

#include <pthread.h>

#include <algorithm>
#include <vector>

namespace swarm::runtime {

SteadyTime SteadyNow() {
  const auto now = std::chrono::steady_clock::now().time_since_epoch();
  return SteadyTime(std::chrono::duration_cast<Duration>(now));
}

void Fire(std::shared_ptr<PendingTimer> timer) {
  const auto loop = timer->loop.lock();
  if (!loop) return;
  loop->Post([timer = std::move(timer)] {
    auto expected = PendingTimer::kPending;
    if (!timer->state.compare_exchange_strong(expected, PendingTimer::kRun)) return;
    auto fn = std::move(timer->fn);
    timer->fn = nullptr;
    fn();
  });
}

TimerQueue::TimerQueue() : thread_([this] { Run(); }) {
  pthread_setname_np(thread_.native_handle(), "swarm-timers");
}

TimerQueue::~TimerQueue() {
  {
    const std::lock_guard lock(mutex_);
    closing_ = true;
  }
  wake_.notify_one();
  thread_.join();
}

void TimerQueue::Add(const std::shared_ptr<PendingTimer>& timer, SteadyTime when) {
  bool earlier = false;
  {
    const std::lock_guard lock(mutex_);
    timer->key = {when, next_++};
    timers_.emplace(timer->key, timer);
    // Most timers are deadlines that are cancelled in time, and each is later than the last.
    earlier = when < looks_at_;
    if (earlier) looks_at_ = when;
  }
  if (earlier) wake_.notify_one();
}

void TimerQueue::Remove(const PendingTimer& timer) {
  std::shared_ptr<PendingTimer> removed;  // destroyed after the lock
  const std::lock_guard lock(mutex_);
  const auto found = timers_.find(timer.key);
  if (found == timers_.end() || found->second.get() != &timer) return;
  removed = std::move(found->second);
  timers_.erase(found);
}

void TimerQueue::Sleep(std::unique_lock<std::mutex>& lock, SteadyTime now) {
  // A time that has not come stays, also if its timer is gone: those that follow need no wake-up.
  if (looks_at_ <= now) looks_at_ = SteadyTime::max();
  if (!timers_.empty()) looks_at_ = std::min(looks_at_, timers_.begin()->first.first);
  if (looks_at_ == SteadyTime::max()) return wake_.wait(lock);
  wake_.wait_until(lock, std::chrono::steady_clock::time_point(looks_at_.time_since_epoch()));
}

void TimerQueue::Run() {
  std::vector<std::shared_ptr<PendingTimer>> due;
  std::unique_lock lock(mutex_);
  while (!closing_) {
    const SteadyTime now = SteadyNow();
    while (!timers_.empty() && timers_.begin()->first.first <= now) {
      due.push_back(std::move(timers_.begin()->second));
      timers_.erase(timers_.begin());
    }
    if (due.empty()) {
      Sleep(lock, now);
      continue;
    }
    lock.unlock();
    for (auto& timer : due) Fire(std::move(timer));
    due.clear();
    lock.lock();
  }
}

}  // namespace swarm::runtime
