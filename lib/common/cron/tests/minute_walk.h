// Cron once more, slow and obvious: looks at a clock on the wall every minute. The clock is the C
// library's, so neither the fields nor the time zones are read by the code that is tested.
#pragma once

#include <ctime>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "cron/zone.h"

namespace swarm::cron {

// What an expression was written from.
struct Sets {
  std::set<int> minutes;
  std::set<int> hours;
  std::set<int> days;
  std::set<int> months;
  std::set<int> weekdays;  // Sunday is 0
  bool either_day = false;

  bool Match(const std::tm& shown) const;
};

// While it exists, the process lives in this zone.
class WallClock {
 public:
  explicit WallClock(const std::string& zone);
  ~WallClock();
  std::tm At(Time time) const;
};

// The first run after `after` and not after `end`.
std::optional<Time> WalkToNext(const Sets& sets, const WallClock& clock, Time after, Time end);

}  // namespace swarm::cron
