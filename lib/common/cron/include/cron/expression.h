// Expressions of cron: "30 3 * * mon-fri".
//
//   field         values
//   minute        0-59
//   hour          0-23
//   day of month  1-31
//   month         1-12 or jan-dec
//   day of week   0-7 or sun-sat; 0 and 7 are Sunday
//
// A field is `*`, a value, a range such as 1-5, `*` or a range with a step such as */15 or 8-18/2,
// or a list of these with commas. If both day fields are restricted, a day must match either of
// them. A field that begins with `*` counts as not restricted, so with 0 0 */2 * mon a day must
// match both. @hourly, @daily, @midnight, @weekly, @monthly, @yearly and @annually stand for whole
// expressions.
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
  // On failure, returns InvalidArgument with the wrong field and its valid values.
  static Result<Expression> Parse(std::string_view text);

  // Returns the first matching time after `after`, in the local time of `zone`. Returns nothing if
  // there is none before the year 2262, in which WallTime overflows.
  //
  // When clocks go forward, matches in the skipped hour fire once, right after that hour. When
  // clocks go back, matches in the repeated hour fire only in its first pass. An expression that
  // matches every hour ignores the change, and fires at its minutes in every real hour.
  std::optional<Time> Next(Time after, const Zone& zone) const;

 private:
  bool MatchesDay(absl::CivilDay day) const;
  // The first matching minute that is not before `from`.
  std::optional<absl::CivilMinute> NextMatch(absl::CivilMinute from) const;
  // These implement Next: NextEveryHour for expressions that match every hour, and NextOnce for all
  // others.
  std::optional<absl::Time> NextEveryHour(absl::Time after, const absl::TimeZone& zone) const;
  std::optional<absl::Time> NextOnce(absl::Time after, const absl::TimeZone& zone) const;

  // In these masks, bit n is set if the value n matches.
  std::uint64_t minutes_ = 0;
  std::uint64_t hours_ = 0;
  std::uint64_t days_ = 0;
  std::uint64_t months_ = 0;
  std::uint64_t weekdays_ = 0;
  bool either_day_ = false;  // matching the day of month or the day of week suffices
};

}  // namespace swarm::cron
