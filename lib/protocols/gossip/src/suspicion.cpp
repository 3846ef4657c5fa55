#include "suspicion.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <utility>

namespace swarm::gossip {
namespace {

constexpr std::size_t kEnough = 2;  // with this many, the time is shortest
constexpr std::size_t kFewest = 4;  // smaller clusters use no confirmations

}  // namespace

Duration TimeToDefend(std::size_t members, std::size_t confirmations) {
  constexpr double kSeconds = 4;
  constexpr double kLongest = 6;
  const double shortest = kSeconds * std::max(1.0, std::log10(static_cast<double>(members)));
  double time = shortest;
  if (members >= kFewest) {
    const double part = std::log(static_cast<double>(confirmations) + 1) / std::log(kEnough + 1.0);
    time = std::max(shortest, kLongest * shortest - part * (kLongest - 1) * shortest);
  }
  return std::chrono::duration_cast<Duration>(std::chrono::duration<double>(time));
}

Suspicion::Suspicion(Loop& loop, const Clock& clock, std::size_t members, std::string from,
                     Function<void()> over)
    : loop_(loop),
      clock_(clock),
      members_(members),
      begun_(clock.SteadyNow()),
      from_{std::move(from)},
      over_(std::move(over)) {
  Arm();
}

bool Suspicion::Confirm(const std::string& from) {
  // `from_` includes the member that raised the suspicion.
  if (members_ < kFewest || from_.size() > kEnough || !from_.insert(from).second) return false;
  Arm();
  return true;
}

void Suspicion::Arm() {
  const Duration passed = clock_.SteadyNow() - begun_;
  timer_ = loop_.After(TimeToDefend(members_, from_.size() - 1) - passed, [this] {
    // `over` may end this suspicion.
    auto over = std::move(over_);
    over();
  });
}

}  // namespace swarm::gossip
