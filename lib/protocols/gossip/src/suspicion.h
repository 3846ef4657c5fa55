// How long a suspect member has to defend itself: the more others suspect it too, the shorter.
#pragma once

#include <memory>
#include <set>
#include <string>

#include "swarm/function.h"
#include "swarm/runtime.h"

namespace swarm::gossip {

// The time among so many members, this one included, once `confirmations` others agree.
Duration TimeToDefend(std::size_t members, std::size_t confirmations);

// Threading: [loop].
class Suspicion {
 public:
  // `over` runs when the time is up.
  Suspicion(Loop& loop, const Clock& clock, std::size_t members, std::string from,
            Function<void()> over);
  // Another member suspects it as well. Whether that is news.
  bool Confirm(const std::string& from);

 private:
  void Arm();

  Loop& loop_;
  const Clock& clock_;
  const std::size_t members_;
  const SteadyTime begun_;
  std::set<std::string> from_;
  Function<void()> over_;
  std::unique_ptr<Timer> timer_;
};

}  // namespace swarm::gossip
