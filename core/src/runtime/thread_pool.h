// Threads that run what they are given, in its order.
#pragma once

#include <semaphore.h>

#include <deque>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "swarm/function.h"

namespace swarm::runtime {

// Threading: [any]. Destroyed on none of its own threads, which block no signals: programs that
// plugins start would inherit that.
//
// Idle threads are woken one at a time: who wakes up wakes the next one while there is more to do.
// They wait on a semaphore, because a condition variable costs up to twice as many system calls.
class ThreadPool {
 public:
  using Job = Function<void()>;
  enum class AtEnd : unsigned char { kDrop, kFinish };  // jobs that have not begun

  // `name` shows in thread names, cut to 15 characters.
  ThreadPool(const std::string& name, unsigned threads, AtEnd at_end);
  ~ThreadPool();
  ThreadPool(const ThreadPool&) = delete;
  ThreadPool& operator=(const ThreadPool&) = delete;

  void Submit(Job job);
  // Empties `jobs`.
  void SubmitAll(std::vector<Job>& jobs);
  // From a job that ends now: its thread looks for work next, so nobody is woken.
  void SubmitNext(Job job);
  // Adds a thread if none is idle. It adds no more than eight in all, and they stay.
  void EnsureIdleThread();

 private:
  void AddThread();
  void Run();
  // [under mutex_] Whether a thread is to be woken once the mutex is free.
  bool TakeSleeper();
  void Sleep(std::unique_lock<std::mutex>& lock);

  std::mutex mutex_;
  std::deque<Job> jobs_;  // guarded by mutex_
  unsigned asleep_ = 0;   // guarded by mutex_: threads that nobody has woken yet
  bool waking_ = false;   // guarded by mutex_: a woken thread has not looked for work yet
  bool ending_ = false;   // guarded by mutex_
  const AtEnd at_end_;
  const std::string name_;
  const std::size_t most_threads_;
  sem_t woken_;
  std::vector<std::thread> threads_;  // last: they use the rest
};

}  // namespace swarm::runtime
