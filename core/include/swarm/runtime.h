// Time, random numbers and event loops. Plugins reach them only through these interfaces, so that a
// simulation can replace them: it runs whole clusters in one thread, and a failing seed replays
// exactly.
//
// An object with state belongs to one Loop, and others post to that loop. Its callbacks never
// overlap, so what only they touch needs no lock.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>

#include "swarm/export.h"
#include "swarm/function.h"

namespace swarm {

class FileSystem;

using Duration = std::chrono::nanoseconds;
// Wall-clock time, for people and for the metadata of objects. It may jump.
using WallTime = std::chrono::sys_time<std::chrono::nanoseconds>;
// Never goes back. Only differences have a meaning.
struct SteadyClock {
  using rep = std::int64_t;
  using period = std::nano;
  using duration = Duration;
  using time_point = std::chrono::time_point<SteadyClock>;
  static constexpr bool is_steady = true;
};
using SteadyTime = SteadyClock::time_point;

// Threading: [any].
class SWARM_EXPORT Clock {
 public:
  virtual ~Clock();
  virtual WallTime Now() const noexcept = 0;
  virtual SteadyTime SteadyNow() const noexcept = 0;
};

// Threading: one user at a time. Each user gets its own from Runtime::NewRandom.
class SWARM_EXPORT Random {
 public:
  virtual ~Random();
  virtual std::uint64_t Next() noexcept = 0;
  // In production the bytes are good enough for keys.
  virtual void Fill(std::span<std::byte> out) noexcept = 0;

  // Uniform in [0, limit); limit > 0.
  std::uint64_t Below(std::uint64_t limit) noexcept;
  // Uniform in [low, high).
  Duration Between(Duration low, Duration high) noexcept;
};

// A callback that will run later. Destroying the timer cancels it; on its own loop that is certain,
// elsewhere the callback may already run. A timer may be destroyed in its own callback.
class SWARM_EXPORT Timer {
 public:
  virtual ~Timer();
};

// Runs callbacks one at a time, in the order they were posted. Its owner calls Stop before
// destroying it, and never destroys it in one of its callbacks.
class SWARM_EXPORT Loop {
 public:
  virtual ~Loop();

  // [any] Runs `fn` on the loop, never inside this call. After Stop, `fn` is dropped.
  virtual void Post(Function<void()> fn) noexcept = 0;
  // [any] Runs `fn` on the loop after `delay`, or as soon as possible if that is not positive.
  [[nodiscard]] virtual std::unique_ptr<Timer> After(Duration delay,
                                                     Function<void()> fn) noexcept = 0;
  // [any] Whether this call comes from a callback of the loop.
  virtual bool InLoop() const noexcept = 0;
  // Drops callbacks that have not begun and waits for the one that has. No callback runs
  // afterwards. May be called twice and on any thread, but not from a callback of the loop.
  virtual void Stop() noexcept = 0;
};

enum class LoopKind : unsigned char {
  kShared,    // callbacks must not block; a process may have many thousands of these
  kBlocking,  // callbacks may wait for files and for others
  kThread,    // has a thread of its own, which one callback may keep until the end
};

// Threading: [any]. Outlives every plugin instance.
class SWARM_EXPORT Runtime {
 public:
  virtual ~Runtime();
  virtual const Clock& clock() const noexcept = 0;
  virtual FileSystem& files() noexcept = 0;
  // `name` appears in thread names and in the traces of a simulation.
  virtual std::unique_ptr<Loop> NewLoop(std::string_view name, LoopKind kind) noexcept = 0;
  virtual std::unique_ptr<Random> NewRandom() noexcept = 0;
};

}  // namespace swarm
