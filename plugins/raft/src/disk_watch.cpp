#include "disk_watch.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace swarm::raft {
namespace {

constexpr Duration kDiskCheckPause = std::chrono::seconds(1);
constexpr Duration kStalledWrite = std::chrono::seconds(5);
constexpr Duration kSlowWrite = std::chrono::seconds(1);
constexpr int kSlowWrites = 3;
constexpr Duration kHealthyAfter = std::chrono::minutes(1);

}  // namespace

DiskWatch::DiskWatch(const Clock& clock, Loop& loop, Logger log, std::string folder,
                     conditions::Registry* registry)
    : clock_(clock),
      loop_(loop),
      log_(std::move(log)),
      folder_(std::move(folder)),
      stalled_(registry, conditions::kDiskStalled),
      slow_(registry, conditions::kDiskSlow) {}

void DiskWatch::BeginWrite() {
  const std::lock_guard lock(mutex_);
  writes_.begun = clock_.SteadyNow();
}

void DiskWatch::EndWrite() {
  const std::lock_guard lock(mutex_);
  if (!writes_.begun) return;
  const SteadyTime now = clock_.SteadyNow();
  writes_.last = now - *std::exchange(writes_.begun, std::nullopt);
  if (writes_.last < kSlowWrite) return;
  writes_.slow = std::min(writes_.slow + 1, kSlowWrites);
  writes_.last_slow = writes_.last;
  writes_.last_slow_end = now;
}

Duration DiskWatch::pending() const {
  const std::lock_guard lock(mutex_);
  return writes_.begun ? clock_.SteadyNow() - *writes_.begun : Duration();
}

bool DiskWatch::healthy() const { return !is_stalled_ && !is_slow_ && pending() < kSlowWrite; }

void DiskWatch::Wake() {
  if (timer_ == nullptr) timer_ = loop_.After(kDiskCheckPause, [this] { Check(); });
}

void DiskWatch::Check() {
  timer_.reset();
  const SteadyTime now = clock_.SteadyNow();
  Writes writes;
  {
    const std::lock_guard lock(mutex_);
    if (now - writes_.last_slow_end >= kHealthyAfter) writes_.slow = 0;
    writes = writes_;
  }
  if (writes.begun || writes.slow > 0) Wake();

  // The limit grows with the last write's duration. A disk that is always slow must not count as
  // stalled at each write, because each change of a condition causes another write.
  const Duration limit = std::clamp(3 * writes.last, kStalledWrite, kHealthyAfter);
  const bool stalled = writes.begun && now - *writes.begun >= limit;
  if (stalled && !is_stalled_) {
    const std::string text = "a write to " + folder_ + " does not return: check that disk";
    stalled_.Raise(text);
    log_.Error("This manager's disk has stalled", {{"error", text}});
  } else if (!stalled && is_stalled_) {
    stalled_.Clear();
    log_.Info("This manager's disk writes again");
  }
  is_stalled_ = stalled;

  const bool slow = writes.slow == kSlowWrites;
  if (slow && !is_slow_) {
    const std::string text = "writes to " + folder_ + " take " +
                             std::to_string(writes.last_slow / std::chrono::milliseconds(1)) +
                             " ms: give this manager a faster disk, or move other load off it";
    slow_.Raise(text);
    log_.Warn("This manager's disk is slow", {{"error", text}});
  } else if (!slow && is_slow_) {
    slow_.Clear();
    log_.Info("This manager's disk has had no slow write for a minute");
  }
  is_slow_ = slow;
}

}  // namespace swarm::raft
