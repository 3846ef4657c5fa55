// A pool of threads that start jobs in the order of their submission.
#pragma once

#include <semaphore.h>

#include <deque>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "swarm/function.h"

namespace swarm::runtime {

// Threading: [any]. Do not destroy the pool on one of its own threads. The threads block no
// signals, because programs that plugins start would inherit the mask.
//
// Idle threads are woken one at a time: a thread that wakes up wakes the next thread if more jobs
// are queued. They wait on a semaphore, because a condition variable costs up to twice as many
// system calls.
class ThreadPool {
 public:
  using Job = Function<void()>;
  enum class AtEnd : unsigned char { kDrop, kFinish };  // what to do with jobs that have not begun

  // `name` shows in thread names, cut to 15 characters.
  ThreadPool(const std::string& name, unsigned threads, AtEnd at_end);
  ~ThreadPool();
  ThreadPool(const ThreadPool&) = delete;
  ThreadPool& operator=(const ThreadPool&) = delete;

  void Submit(Job job);
  // Empties `jobs`.
  void SubmitAll(std::vector<Job>& jobs);
  // Submits a job from another job that is about to end. No thread is woken, because the calling
  // thread looks for work next.
  void SubmitNext(Job job);
  // Adds a thread if none is idle. At most eight threads are ever added, and they are never
  // removed.
  void EnsureIdleThread();

 private:
  void AddThread();
  void Run();
  // [under mutex_] Returns whether the caller must wake a thread after it releases the mutex.
  bool ClaimThreadToWake();
  void Sleep(std::unique_lock<std::mutex>& lock);

  std::mutex mutex_;
  std::deque<Job> jobs_;  // guarded by mutex_
  unsigned asleep_ = 0;   // guarded by mutex_: threads that nobody has woken yet
  bool waking_ = false;   // guarded by mutex_: a woken thread has not looked for work yet
  bool ending_ = false;   // guarded by mutex_
  const AtEnd at_end_;
  const std::string name_;
  const std::size_t max_threads_;
  sem_t woken_;
  std::vector<std::thread> threads_;  // last, because the threads use the other members
};

}  // namespace swarm::runtime
