// A second, slow and obvious implementation of cron, which looks at the wall clock every minute. It
// uses the C library's clock, so it shares neither field parsing nor time zones with the code under
// test.
#pragma once

#include <ctime>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "cron/zone.h"

namespace swarm::cron {

// The sets of values from which an expression was generated.
struct Sets {
  std::set<int> minutes;
  std::set<int> hours;
  std::set<int> days;
  std::set<int> months;
  std::set<int> weekdays;  // Sunday is 0
  bool either_day = false;

  bool Match(const std::tm& local_time) const;
};

// Sets the process's time zone for as long as the object exists.
class WallClock {
 public:
  explicit WallClock(const std::string& zone);
  ~WallClock();
  std::tm At(Time time) const;
};

// The first run after `after` and not after `end`.
std::optional<Time> WalkToNext(const Sets& sets, const WallClock& clock, Time after, Time end);

}  // namespace swarm::cron
