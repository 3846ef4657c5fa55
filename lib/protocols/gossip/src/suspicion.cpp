#include "suspicion.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <utility>

namespace swarm::gossip {
namespace {

// With this many confirmations, a suspicion's timeout reaches its minimum.
constexpr std::size_t kEnoughConfirmations = 2;
constexpr std::size_t kMinMembersToConfirm = 4;  // smaller clusters use no confirmations

}  // namespace

Duration TimeToDefend(std::size_t members, std::size_t confirmations) {
  constexpr double kBaseSeconds = 4;
  constexpr double kLongestFactor = 6;
  const double shortest = kBaseSeconds * std::max(1.0, std::log10(static_cast<double>(members)));
  double time = shortest;
  if (members >= kMinMembersToConfirm) {
    const double part =
        std::log(static_cast<double>(confirmations) + 1) / std::log(kEnoughConfirmations + 1.0);
    time = std::max(shortest, kLongestFactor * shortest - part * (kLongestFactor - 1) * shortest);
  }
  return std::chrono::duration_cast<Duration>(std::chrono::duration<double>(time));
}

Suspicion::Suspicion(Loop& loop, const Clock& clock, std::size_t members, std::string from,
                     Function<void()> on_timeout)
    : loop_(loop),
      clock_(clock),
      members_(members),
      begun_(clock.SteadyNow()),
      accusers_{std::move(from)},
      on_timeout_(std::move(on_timeout)) {
  Arm();
}

bool Suspicion::Confirm(const std::string& from) {
  // `accusers_` also holds the member that raised the suspicion, so its size is one more than the
  // number of confirmations.
  if (members_ < kMinMembersToConfirm || accusers_.size() > kEnoughConfirmations ||
      !accusers_.insert(from).second)
    return false;
  Arm();
  return true;
}

void Suspicion::Arm() {
  const Duration passed = clock_.SteadyNow() - begun_;
  timer_ = loop_.After(TimeToDefend(members_, accusers_.size() - 1) - passed, [this] {
    // `on_timeout` may end this suspicion.
    auto on_timeout = std::move(on_timeout_);
    on_timeout();
  });
}

}  // namespace swarm::gossip
