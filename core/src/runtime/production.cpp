#include "runtime/production.h"

#include <sys/random.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <mutex>
#include <string>
#include <thread>
#include <unordered_set>
#include <utility>

#include "runtime/linux_files.h"
#include "runtime/loop_queue.h"
#include "runtime/thread_pool.h"
#include "runtime/timer_queue.h"
#include "runtime/xoshiro.h"
#include "swarm/check.h"

namespace swarm {

namespace runtime {

namespace {

void FillFromKernel(std::span<std::byte> out) {
  while (!out.empty()) {
    const ssize_t got = getrandom(out.data(), out.size(), 0);
    SWARM_CHECK(got > 0 || errno == EINTR, "the kernel gives random bytes");
    if (got > 0) out = out.subspan(static_cast<std::size_t>(got));
  }
}

class MachineClock final : public Clock {
 public:
  WallTime Now() const noexcept override {
    return std::chrono::time_point_cast<Duration>(std::chrono::system_clock::now());
  }
  SteadyTime SteadyNow() const noexcept override { return runtime::SteadyNow(); }
};

class MachineRandom final : public Random {
 public:
  std::uint64_t Next() noexcept override { return generator_.Next(); }
  // An id takes 17 bytes: asking the kernel for each would cost more than making it.
  void Fill(std::span<std::byte> out) noexcept override {
    if (out.size() > bytes_.size() / 4) return FillFromKernel(out);
    if (left_ < out.size()) {
      FillFromKernel(bytes_);
      left_ = bytes_.size();
    }
    const auto taken = std::span(bytes_).subspan(bytes_.size() - left_, out.size());
    std::copy(taken.begin(), taken.end(), out.begin());
    std::fill(taken.begin(), taken.end(), std::byte{});  // could be a key
    left_ -= out.size();
  }

 private:
  static std::uint64_t Seed() {
    std::uint64_t seed = 0;
    FillFromKernel(std::as_writable_bytes(std::span(&seed, 1)));
    return seed;
  }
  Xoshiro generator_{Seed()};
  std::array<std::byte, 256> bytes_{};
  std::size_t left_ = 0;  // at the end of bytes_
};

class MachineTimer final : public Timer {
 public:
  MachineTimer(TimerQueue& timers, std::shared_ptr<PendingTimer> timer)
      : timers_(timers), timer_(std::move(timer)) {}
  ~MachineTimer() override {
    auto expected = PendingTimer::kPending;
    if (!timer_->state.compare_exchange_strong(expected, PendingTimer::kCancelled)) return;
    timers_.Remove(*timer_);
    timer_->fn = nullptr;
  }

 private:
  TimerQueue& timers_;
  const std::shared_ptr<PendingTimer> timer_;
};

class MachineLoop;

// All loops that there are. Threading: [any].
class LoopList {
 public:
  void Add(const MachineLoop* loop) {
    const std::lock_guard lock(mutex_);
    loops_.insert(loop);
  }
  void Remove(const MachineLoop* loop) {
    const std::lock_guard lock(mutex_);
    loops_.erase(loop);
  }
  std::vector<LoopLoad> Look() const;

 private:
  mutable std::mutex mutex_;
  std::unordered_set<const MachineLoop*> loops_;  // guarded by mutex_
};

class MachineLoop final : public Loop {
 public:
  // `shared`: null for a loop with a thread of its own.
  MachineLoop(std::string_view name, LoopKind kind, TimerQueue& timers, ThreadPool* shared,
              LoopList& list)
      : name_(name),
        kind_(kind),
        timers_(timers),
        own_(shared != nullptr ? nullptr
                               : std::make_unique<ThreadPool>(name_, 1, ThreadPool::AtEnd::kDrop)),
        queue_(std::make_shared<LoopQueue>(shared != nullptr ? *shared : *own_)),
        list_(list) {
    list_.Add(this);
  }
  ~MachineLoop() override {
    list_.Remove(this);
    queue_->Stop();
  }

  void Post(Function<void()> fn) noexcept override { queue_->Post(std::move(fn)); }
  std::unique_ptr<Timer> After(Duration delay, Function<void()> fn) noexcept override {
    auto timer = std::make_shared<PendingTimer>();
    timer->fn = std::move(fn);
    timer->loop = queue_;
    if (delay <= Duration::zero()) {
      Fire(timer);
    } else {
      const SteadyTime now = SteadyNow();
      timers_.Add(timer, delay > SteadyTime::max() - now ? SteadyTime::max() : now + delay);
    }
    return std::make_unique<MachineTimer>(timers_, std::move(timer));
  }
  bool InLoop() const noexcept override { return queue_->InLoop(); }
  void Stop() noexcept override { queue_->Stop(); }
  LoopLoad Look() const {
    const LoopQueue::Load load = queue_->Look();
    return {name_, kind_, load.waiting, load.busy, queue_->owner(), load.done};
  }

 private:
  const std::string name_;
  const LoopKind kind_;
  TimerQueue& timers_;
  const std::unique_ptr<ThreadPool> own_;  // of a blocking loop; null: shared
  const std::shared_ptr<LoopQueue> queue_;
  LoopList& list_;
};

std::vector<LoopLoad> LoopList::Look() const {
  const std::lock_guard lock(mutex_);
  std::vector<LoopLoad> out;
  out.reserve(loops_.size());
  for (const MachineLoop* loop : loops_) out.push_back(loop->Look());
  return out;
}

class MachineRuntime final : public Runtime {
 public:
  MachineRuntime(unsigned threads, bool blocking_together)
      : files_(MakeLinuxFileSystem()),
        blocking_together_(blocking_together),
        pool_("swarm-loops", threads, ThreadPool::AtEnd::kDrop) {}

  const Clock& clock() const noexcept override { return clock_; }
  FileSystem& files() noexcept override { return *files_; }
  std::unique_ptr<Loop> NewLoop(std::string_view name, LoopKind kind) noexcept override {
    const bool shares =
        kind == LoopKind::kShared || (kind == LoopKind::kBlocking && blocking_together_);
    return std::make_unique<MachineLoop>(name, kind, timers_, shares ? &pool_ : nullptr, loops_);
  }
  std::unique_ptr<Random> NewRandom() noexcept override {
    return std::make_unique<MachineRandom>();
  }
  std::vector<LoopLoad> LookAtLoops() const { return loops_.Look(); }
  void EnsureIdleThread() { pool_.EnsureIdleThread(); }

 private:
  const MachineClock clock_;
  const std::unique_ptr<FileSystem> files_;
  const bool blocking_together_;
  LoopList loops_;
  ThreadPool pool_;
  TimerQueue timers_;  // after the pool: its thread posts to loops
};

}  // namespace

}  // namespace runtime

std::unique_ptr<Runtime> MakeRuntime(RuntimeOptions options) {
  // The transports and the disk have threads of their own: half the processors for the loops leave
  // the others to them, which on two processors is worth a tenth of the write rate.
  const unsigned threads =
      options.threads > 0 ? options.threads : std::max(1U, std::thread::hardware_concurrency() / 2);
  return std::make_unique<runtime::MachineRuntime>(threads, options.blocking_together);
}

std::vector<LoopLoad> LoadOfLoops(const Runtime& runtime) {
  const auto* made = dynamic_cast<const runtime::MachineRuntime*>(&runtime);
  return made == nullptr ? std::vector<LoopLoad>() : made->LookAtLoops();
}

void EnsureIdleThread(Runtime& runtime) {
  if (auto* made = dynamic_cast<runtime::MachineRuntime*>(&runtime)) made->EnsureIdleThread();
}

}  // namespace swarm
