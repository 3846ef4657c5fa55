// Threads for work that waits for disks, programs and networks.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <set>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "swarm/function.h"
#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::images {

inline Status Stopped() {
  return {Code::kCancelled, "the image operation was cancelled, because no task needs it any more"};
}

// Runs a bounded number of functions at once, in the order they came. A thread is started only when
// all others are busy. Threading: [any].
class Workers {
 public:
  Workers(Runtime& runtime, std::string name, std::size_t most,
          std::size_t most_per_group = SIZE_MAX)
      : runtime_(runtime), name_(std::move(name)), most_(most), most_per_group_(most_per_group) {}
  ~Workers() { Stop(); }

  // Queues `work`. It waits while its group has `most_per_group` jobs running, and jobs of other
  // groups overtake it meanwhile.
  void Run(Function<void()> work, std::string group = "");
  // [blocking] Drops the queued jobs, and waits for the running jobs.
  void Stop();

 private:
  using Job = std::pair<std::string, Function<void()>>;  // the group and the work

  void Drain(Loop* loop);

  Runtime& runtime_;
  const std::string name_;
  const std::size_t most_;
  const std::size_t most_per_group_;
  std::mutex mutex_;  // guards what follows
  bool stopped_ = false;
  std::deque<Job> waiting_;
  std::multiset<std::string> running_;  // the group of each running job
  std::vector<Loop*> idle_;
  std::vector<std::unique_ptr<Loop>> loops_;
};

// One lock for each key. Threading: [blocking].
class KeyedLocks {
 public:
  // Locks `key` until the result is destroyed. Returns null if `stop` ended the wait.
  std::shared_ptr<void> Lock(const std::string& key, const std::stop_token& stop);

 private:
  std::mutex mutex_;
  std::condition_variable_any unlocked_;
  std::set<std::string> locked_;  // guarded by mutex_
};

// A result that one thread sets and another waits for. Only the first Set counts. Threading: [any].
template <class T>
class Outcome {
 public:
  void Set(T value) {
    const std::lock_guard lock(mutex_);
    if (!value_) value_ = std::make_unique<T>(std::move(value));
    given_.notify_all();
  }
  // [blocking] Call it only once.
  T Wait(const std::stop_token& stop) {
    std::unique_lock lock(mutex_);
    if (!given_.wait(lock, stop, [this] { return value_ != nullptr; })) return Stopped();
    return std::move(*value_);
  }

 private:
  std::mutex mutex_;
  std::condition_variable_any given_;
  std::unique_ptr<T> value_;  // guarded by mutex_
};

}  // namespace swarm::images
