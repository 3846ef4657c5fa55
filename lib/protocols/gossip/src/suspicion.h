// The time that a gossip member who is suspected of being dead has to refute that. It shrinks as
// more members agree.
#pragma once

#include <memory>
#include <set>
#include <string>

#include "swarm/function.h"
#include "swarm/runtime.h"

namespace swarm::gossip {

// Returns that time, for `members` members including this one, once `confirmations` others agree.
Duration TimeToDefend(std::size_t members, std::size_t confirmations);

// Threading: [loop].
class Suspicion {
 public:
  // `on_timeout` runs when the time is up.
  Suspicion(Loop& loop, const Clock& clock, std::size_t members, std::string from,
            Function<void()> on_timeout);
  // Records that another member shares the suspicion. Returns whether that is new.
  bool Confirm(const std::string& from);

 private:
  void Arm();

  Loop& loop_;
  const Clock& clock_;
  const std::size_t members_;
  const SteadyTime begun_;
  std::set<std::string> accusers_;
  Function<void()> on_timeout_;
  std::unique_ptr<Timer> timer_;
};

}  // namespace swarm::gossip
