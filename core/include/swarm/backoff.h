// Exponential backoff. Callers add jitter themselves, from their runtime's random numbers.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace swarm {

// The delays are `first`, twice that, four times that and so on, but at most `longest`.
class Backoff {
 public:
  using Delay = std::chrono::nanoseconds;

  constexpr Backoff(Delay first, Delay longest) : first_(first), longest_(longest) {}

  // Returns the delay after this many doublings, for callers that count failures themselves.
  constexpr Delay At(std::int64_t doublings) const {
    Delay delay = std::min(first_, longest_);
    for (; doublings > 0 && delay > Delay::zero() && delay < longest_; --doublings) {
      delay += std::min(delay, longest_ - delay);
    }
    return delay;
  }

  // Counts a failure, and returns how long to wait before the next attempt.
  constexpr Delay Next() { return At(failures_++); }
  constexpr void Reset() { failures_ = 0; }
  // The number of calls of Next since the last Reset.
  constexpr std::int64_t failures() const { return failures_; }

 private:
  Delay first_;
  Delay longest_;
  std::int64_t failures_ = 0;
};

}  // namespace swarm
