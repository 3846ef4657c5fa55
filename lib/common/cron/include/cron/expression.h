// Expressions of cron: "30 3 * * mon-fri".
//
//   field         values
//   minute        0-59
//   hour          0-23
//   day of month  1-31
//   month         1-12 or jan-dec
//   day of week   0-7 or sun-sat; 0 and 7 are Sunday
//
// A field is `*`, a value, a range such as 1-5, either of the last with a step such as */15 or
// 8-18/2, or a list of these with commas. If both days are restricted, one of them suffices. A
// field that begins with `*` counts as not restricted, so 0 0 */2 * mon needs both.
// @hourly, @daily, @midnight, @weekly, @monthly, @yearly and @annually stand for whole expressions.
#pragma once

#include <absl/time/civil_time.h>

#include <cstdint>
#include <optional>
#include <string_view>

#include "cron/zone.h"
#include "swarm/status.h"

namespace swarm::cron {

// Threading: [any]; immutable.
class Expression {
 public:
  // InvalidArgument says which field is wrong, and how it should be.
  static Result<Expression> Parse(std::string_view text);

  // The first time after `after`, in the time of `zone`. Nothing if there is none before the year
  // 2262, where the runtime's time ends.
  //
  // When clocks go forward, what falls into the missing hour comes once, right after it. When they
  // go back, what falls into the doubled hour comes the first time only. An expression that names
  // every hour ignores the change: it comes as often as the minutes ask for, each hour.
  std::optional<Time> Next(Time after, const Zone& zone) const;

 private:
  bool OnDay(absl::CivilDay day) const;
  // The first matching minute that is not before `from`.
  std::optional<absl::CivilMinute> NextMatch(absl::CivilMinute from) const;
  std::optional<absl::Time> NextEveryHour(absl::Time after, const absl::TimeZone& zone) const;
  std::optional<absl::Time> NextOnce(absl::Time after, const absl::TimeZone& zone) const;

  // Bit n: the value n matches.
  std::uint64_t minutes_ = 0;
  std::uint64_t hours_ = 0;
  std::uint64_t days_ = 0;
  std::uint64_t months_ = 0;
  std::uint64_t weekdays_ = 0;
  bool either_day_ = false;  // day of month or day of week, not both
};

}  // namespace swarm::cron
