#include "workers.h"

#include <algorithm>
#include <utility>

namespace swarm::images {

void Workers::Run(Function<void()> work, std::string group) {
  const std::lock_guard lock(mutex_);
  if (stopped_) return;
  waiting_.emplace_back(std::move(group), std::move(work));
  if (idle_.empty() && loops_.size() < most_) {
    loops_.push_back(runtime_.NewLoop(name_, LoopKind::kThread));
    idle_.push_back(loops_.back().get());
  }
  if (idle_.empty()) return;
  Loop* loop = idle_.back();
  idle_.pop_back();
  loop->Post([this, loop] { Drain(loop); });
}

void Workers::Drain(Loop* loop) {
  std::unique_lock lock(mutex_);
  for (;;) {
    const auto next = std::ranges::find_if(
        waiting_, [this](const Job& job) { return running_.count(job.first) < most_per_group_; });
    if (next == waiting_.end()) return idle_.push_back(loop);
    const auto running = running_.insert(next->first);
    Function<void()> work = std::move(next->second);
    waiting_.erase(next);
    lock.unlock();
    std::exchange(work, nullptr)();
    lock.lock();
    running_.erase(running);
  }
}

void Workers::Stop() {
  std::deque<Job> dropped;
  {
    const std::lock_guard lock(mutex_);
    stopped_ = true;
    dropped.swap(waiting_);
  }
  for (const auto& loop : loops_) loop->Stop();
}

std::shared_ptr<void> KeyedLocks::Lock(const std::string& key, const std::stop_token& stop) {
  std::unique_lock lock(mutex_);
  if (stop.stop_requested() || !unlocked_.wait(lock, stop, [&] { return !locked_.contains(key); }))
    return nullptr;
  locked_.insert(key);
  return {this, [key](KeyedLocks* self) {
            const std::lock_guard guard(self->mutex_);
            self->locked_.erase(key);
            self->unlocked_.notify_all();
          }};
}

}  // namespace swarm::images
