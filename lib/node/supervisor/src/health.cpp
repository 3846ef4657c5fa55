#include "supervisor/health.h"

#include <algorithm>

namespace swarm::supervisor {

std::int64_t Health::next() const {
  constexpr std::int64_t kShortestPause = 200'000'000;
  constexpr std::int64_t kLongestPause = 5'000'000'000;
  // Until the first success, extra health probes run between the regular probes. The pause between
  // them is an eighth of the task's age. That bounds the delay with which the task is found
  // healthy.
  const std::int64_t pause = std::clamp((last_ - started_) / 8, kShortestPause, kLongestPause);
  return was_healthy_ ? next_ : std::min(next_, last_ + pause);
}

bool Health::OnResult(bool good, std::int64_t begun, std::int64_t now) {
  const State before = state_;
  last_ = now;
  if (!good && !was_healthy_ && begun < next_) return false;
  if (good) {
    was_healthy_ = true;
    failures_ = 0;
    state_ = State::kHealthy;
  } else if (state_ != State::kStarting || begun - started_ >= rules_.start_period) {
    // Failures count only after the start period, or once the task has left kStarting.
    if (++failures_ >= rules_.retries) state_ = State::kUnhealthy;
  }
  next_ = now + Interval(now);
  return state_ != before;
}

const char* NameOf(Health::State state) {
  switch (state) {
    case Health::State::kStarting:
      return "starting";
    case Health::State::kHealthy:
      return "healthy";
    case Health::State::kUnhealthy:
      return "unhealthy";
  }
  return "";
}

}  // namespace swarm::supervisor
