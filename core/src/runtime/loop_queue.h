// The callbacks of one loop, which a pool of threads runs one after another.
#pragma once

#include <atomic>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <vector>

#include "runtime/loop_owner.h"
#include "runtime/thread_pool.h"
#include "swarm/function.h"
#include "swarm/runtime.h"

namespace swarm::runtime {

// Order of locks: a queue's mutex is never held while another is taken.
class LoopQueue : public std::enable_shared_from_this<LoopQueue> {
 public:
  // `pool` outlives all use of the queue except its destruction.
  explicit LoopQueue(ThreadPool& pool) : pool_(pool) {}

  // [any]
  void Post(Function<void()> fn);
  bool InLoop() const;
  // [any] but the loop itself.
  void Stop();

  struct Load {
    std::size_t waiting = 0;  // callbacks, with those of the turn that is under way
    std::uint64_t done = 0;   // callbacks that have ended
    Duration busy{};          // how long that turn has taken so far; zero: there is none
  };
  // [any]
  Load Look() const;
  const char* owner() const { return owner_; }

 private:
  // [pool] Runs some of what is queued; a long queue gives way to other loops in between.
  void Run();

  ThreadPool& pool_;
  const char* const owner_ = LoopOwner::Current();
  std::atomic<bool> stopped_ = false;
  std::atomic<std::uint64_t> done_ = 0;  // only the running thread writes it
  mutable std::mutex mutex_;
  std::condition_variable idle_;
  std::vector<Function<void()>> pending_;  // guarded by mutex_
  bool scheduled_ = false;                 // guarded by mutex_: with the pool, or running
  bool running_ = false;                   // guarded by mutex_
  std::size_t taken_ = 0;                  // guarded by mutex_: from pending_, for this turn
  SteadyTime turn_began_;                  // guarded by mutex_
  // Only the running thread: what it took from pending_, and how far it got.
  std::vector<Function<void()>> batch_;
  std::size_t next_ = 0;
};

}  // namespace swarm::runtime
