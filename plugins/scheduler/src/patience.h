// Measures how long a plugin's answers take.
#pragma once

#include <functional>
#include <utility>

#include "base/plugin_faults.h"
#include "swarm/runtime.h"

namespace swarm::scheduler {

// The clock for these measurements. It is not the runtime's clock, because a simulation's clock
// stands still while a plugin computes.
using Stopwatch = std::function<SteadyTime()>;

// Returns a stopwatch that leaves out the time which the core needs to pass a call to the plugin's
// thread.
template <class Role>
Stopwatch StopwatchFor(const Role& plugin, Stopwatch now) {
  const auto* on_thread = dynamic_cast<const base::AnswersOnThread*>(&plugin);
  if (on_thread == nullptr) return now;
  return [now = std::move(now), on_thread] { return now() - on_thread->TimeInSwitches(); };
}

// A time budget for a plugin's answers: a fixed allowance, plus a little for each answer.
class Patience {
 public:
  explicit Patience(Stopwatch now) : now_(std::move(now)) {}

  // Returns the result of `ask`, and records how long it took.
  template <class Ask>
  auto Time(const Ask& ask) {
    const SteadyTime begin = now_();
    auto answer = ask();
    spent_ += now_() - begin;
    ++answers_;
    return answer;
  }
  // Whether the plugin is too slow. Other threads may hold the CPU for a while, so only many slow
  // answers count.
  bool IsExhausted() const { return spent_ > kFixedAllowance + answers_ * kAllowancePerAnswer; }
  void Renew() {
    spent_ = {};
    answers_ = 0;
  }

 private:
  static constexpr Duration kFixedAllowance = std::chrono::milliseconds(200);
  static constexpr Duration kAllowancePerAnswer = std::chrono::microseconds(200);

  const Stopwatch now_;
  Duration spent_{};
  std::int64_t answers_ = 0;
};

}  // namespace swarm::scheduler
