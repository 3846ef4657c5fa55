// Schedules a task's health probes and evaluates their results, as a Docker Engine does. Until the
// first success, extra probes run between the regular probes, and their failures do not count. The
// class reads no clock: times are arguments, in nanoseconds.
#pragma once

#include <cstdint>

#include "supervisor/plan.h"

namespace swarm::supervisor {

class Health {
 public:
  enum class State : std::uint8_t { kStarting, kHealthy, kUnhealthy };

  // `started` is the time at which the process started.
  Health(const PlanHealth& rules, std::int64_t started)
      : rules_(rules), started_(started), next_(started + Interval(started)), last_(started) {}

  State state() const { return state_; }
  std::int64_t failures() const { return failures_; }
  // Returns when the next probe is due. It applies only while no probe is running.
  std::int64_t next() const;
  // Records the result of the probe that began at `begun`. Returns whether the state changed.
  bool OnResult(bool good, std::int64_t begun, std::int64_t now);
  // Records a probe whose result says nothing about the task's health.
  void Skip(std::int64_t now) {
    last_ = now;
    next_ = now + Interval(now);
  }

 private:
  // Probes are more frequent while the task starts.
  std::int64_t Interval(std::int64_t now) const {
    const bool starting = state_ == State::kStarting && now - started_ < rules_.start_period;
    return starting ? rules_.start_interval : rules_.interval;
  }

  const PlanHealth rules_;
  const std::int64_t started_;
  State state_ = State::kStarting;
  std::int64_t failures_ = 0;  // the number of consecutive failed probes
  bool was_healthy_ = false;
  std::int64_t next_;  // when the next regular probe is due
  std::int64_t last_;  // when the last regular or extra probe ended
};

const char* NameOf(Health::State state);

}  // namespace swarm::supervisor
