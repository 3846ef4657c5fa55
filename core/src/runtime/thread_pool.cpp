#include "runtime/thread_pool.h"

#include <pthread.h>

#include <utility>

namespace swarm::runtime {

ThreadPool::ThreadPool(const std::string& name, unsigned threads, AtEnd at_end)
    : at_end_(at_end), name_(name.substr(0, 15)), max_threads_(std::size_t{threads} + 8) {
  sem_init(&woken_, 0, 0);
  for (unsigned i = 0; i < threads; ++i) AddThread();
}

void ThreadPool::AddThread() {
  threads_.emplace_back([this] { Run(); });
  pthread_setname_np(threads_.back().native_handle(), name_.c_str());
}

void ThreadPool::EnsureIdleThread() {
  const std::lock_guard lock(mutex_);
  if (!ending_ && asleep_ == 0 && !waking_ && threads_.size() < max_threads_) AddThread();
}

ThreadPool::~ThreadPool() {
  unsigned asleep = 0;
  {
    const std::lock_guard lock(mutex_);
    ending_ = true;
    asleep = std::exchange(asleep_, 0);
  }
  for (; asleep > 0; --asleep) sem_post(&woken_);
  for (std::thread& thread : threads_) thread.join();
  sem_destroy(&woken_);
}

void ThreadPool::Submit(Job job) {
  bool wake = false;
  {
    const std::lock_guard lock(mutex_);
    jobs_.push_back(std::move(job));
    wake = ClaimThreadToWake();
  }
  if (wake) sem_post(&woken_);
}

void ThreadPool::SubmitAll(std::vector<Job>& jobs) {
  bool wake = false;
  {
    const std::lock_guard lock(mutex_);
    for (Job& job : jobs) jobs_.push_back(std::move(job));
    wake = ClaimThreadToWake();
  }
  jobs.clear();
  if (wake) sem_post(&woken_);
}

void ThreadPool::SubmitNext(Job job) {
  const std::lock_guard lock(mutex_);
  jobs_.push_back(std::move(job));
}

bool ThreadPool::ClaimThreadToWake() {
  if (jobs_.empty() || asleep_ == 0 || waking_) return false;
  --asleep_;
  waking_ = true;
  return true;
}

void ThreadPool::Sleep(std::unique_lock<std::mutex>& lock) {
  ++asleep_;
  lock.unlock();
  while (sem_wait(&woken_) != 0) {  // interrupted by a signal
  }
  lock.lock();
  waking_ = false;
}

void ThreadPool::Run() {
  std::unique_lock lock(mutex_);
  while (true) {
    if (ending_ && (jobs_.empty() || at_end_ == AtEnd::kDrop)) return;
    if (jobs_.empty()) {
      Sleep(lock);
      continue;
    }
    Job job = std::move(jobs_.front());
    jobs_.pop_front();
    const bool wake = ClaimThreadToWake();
    lock.unlock();
    if (wake) sem_post(&woken_);
    job();
    job = nullptr;
    lock.lock();
  }
}

}  // namespace swarm::runtime
