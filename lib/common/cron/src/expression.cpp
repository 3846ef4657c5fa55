#include "cron/expression.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/strings.h"
#include "fields.h"

namespace swarm::cron {
namespace {

using absl::CivilDay;
using absl::CivilMinute;
using absl::CivilMonth;
using absl::CivilSecond;

constexpr std::size_t kLongestText = 256;
constexpr std::uint64_t kEveryHour = (std::uint64_t{1} << 24) - 1;
constexpr int kMinutesPerDay = 24 * 60;
// How far NextMatch searches. The rarest date, 29 February on a given weekday, recurs within 40
// years.
constexpr int kHorizonYears = 41;
constexpr std::int64_t kLastYear = 2261;

constexpr std::pair<std::string_view, std::string_view> kShortcuts[] = {
    {"@hourly", "0 * * * *"},   {"@daily", "0 0 * * *"},   {"@midnight", "0 0 * * *"},
    {"@weekly", "0 0 * * 0"},   {"@monthly", "0 0 1 * *"}, {"@yearly", "0 0 1 1 *"},
    {"@annually", "0 0 1 1 *"},
};

bool Has(std::uint64_t set, int value) { return (set >> value & 1) != 0; }

Result<std::string_view> Expand(std::string_view text) {
  if (!text.starts_with('@')) return text;
  for (const auto& [name, expression] : kShortcuts) {
    if (text == name) return expression;
  }
  return Status(Code::kInvalidArgument,
                "\"" + std::string(text) +
                    "\" is unknown; use @hourly, @daily, @weekly, @monthly, @yearly or five "
                    "fields");
}

Status InContext(std::string_view text, const Status& status) {
  return status.WithContext("schedule \"" + std::string(text.substr(0, kLongestText)) + "\"");
}

}  // namespace

Result<Expression> Expression::Parse(std::string_view text) {
  const auto wrong = [text](const std::string& why) {
    return InContext(text, {Code::kInvalidArgument, why});
  };
  if (text.size() > kLongestText) {
    return wrong("it is longer than " + std::to_string(kLongestText) + " characters");
  }
  const auto expanded = Expand(text);
  if (!expanded.ok()) return InContext(text, expanded.status());
  const std::vector<std::string> fields = base::SplitNonEmpty(*expanded, " \t");
  if (fields.size() != 5) {
    return wrong("it has " + std::to_string(fields.size()) +
                 " fields instead of five: minute, hour, day of month, month, day of week");
  }

  Expression out;
  const std::pair<const Field*, std::uint64_t*> sets[] = {{&kMinute, &out.minutes_},
                                                          {&kHour, &out.hours_},
                                                          {&kDay, &out.days_},
                                                          {&kMonth, &out.months_},
                                                          {&kWeekday, &out.weekdays_}};
  for (std::size_t i = 0; i < fields.size(); ++i) {
    const auto set = ParseField(*sets[i].first, fields[i]);
    if (!set.ok()) return InContext(text, set.status());
    *sets[i].second = *set;
  }
  if (Has(out.weekdays_, 7)) out.weekdays_ |= 1;
  out.either_day_ = !fields[2].starts_with('*') && !fields[4].starts_with('*');
  if (!out.NextMatch(CivilMinute(2001, 1, 1))) return wrong("this date never occurs");
  return out;
}

bool Expression::MatchesDay(CivilDay day) const {
  // Abseil counts the weekdays from Monday, and cron counts them from Sunday.
  const int weekday = (static_cast<int>(absl::GetWeekday(day)) + 1) % 7;
  const bool by_date = Has(days_, day.day());
  const bool by_weekday = Has(weekdays_, weekday);
  return either_day_ ? by_date || by_weekday : by_date && by_weekday;
}

std::optional<CivilMinute> Expression::NextMatch(CivilMinute from) const {
  int minute_of_day = from.hour() * 60 + from.minute();
  CivilDay day(from);
  while (day.year() <= from.year() + kHorizonYears) {
    if (!Has(months_, day.month())) {
      day = CivilDay(CivilMonth(day) + 1);
      minute_of_day = 0;
      continue;
    }
    if (MatchesDay(day)) {
      for (; minute_of_day < kMinutesPerDay; ++minute_of_day) {
        const int hour = minute_of_day / 60;
        if (!Has(hours_, hour)) {
          minute_of_day = hour * 60 + 59;
        } else if (Has(minutes_, minute_of_day % 60)) {
          return CivilMinute(day) + minute_of_day;
        }
      }
    }
    ++day;
    minute_of_day = 0;
  }
  return std::nullopt;
}

// Fires whenever the local clock shows a match, so twice in a repeated hour.
std::optional<absl::Time> Expression::NextEveryHour(absl::Time after,
                                                    const absl::TimeZone& zone) const {
  const CivilMinute now(zone.At(after).cs);
  const auto here = zone.At(CivilSecond(now));
  const bool now_will_repeat =
      here.kind == absl::TimeZone::TimeInfo::REPEATED && after < here.trans;
  for (auto match = NextMatch(now + 1); match; match = NextMatch(*match + 1)) {
    const auto info = zone.At(CivilSecond(*match));
    if (now_will_repeat && info.pre >= here.trans) break;
    if (info.kind == absl::TimeZone::TimeInfo::SKIPPED) continue;
    return info.pre > after ? info.pre : info.post;
  }
  if (!now_will_repeat) return std::nullopt;
  // The clock goes back before the next match is reached. So search again from the local time to
  // which the clock is set back.
  const auto match = NextMatch(CivilMinute(zone.At(here.trans).cs));
  if (!match) return std::nullopt;
  return zone.At(CivilSecond(*match)).post;
}

std::optional<absl::Time> Expression::NextOnce(absl::Time after, const absl::TimeZone& zone) const {
  for (auto match = NextMatch(CivilMinute(zone.At(after).cs) + 1); match;
       match = NextMatch(*match + 1)) {
    const auto info = zone.At(CivilSecond(*match));
    const bool missing = info.kind == absl::TimeZone::TimeInfo::SKIPPED;
    const absl::Time time = missing ? info.trans : info.pre;
    // A match in the repeated hour is skipped if its first pass is already over.
    if (time > after) return time;
  }
  return std::nullopt;
}

std::optional<Time> Expression::Next(Time after, const Zone& zone) const {
  const absl::Time from = absl::FromUnixSeconds(after.time_since_epoch().count());
  const auto year = zone.rules().At(from).cs.year();
  if (year > kLastYear) return std::nullopt;
  const auto next =
      hours_ == kEveryHour ? NextEveryHour(from, zone.rules()) : NextOnce(from, zone.rules());
  if (!next || zone.rules().At(*next).cs.year() > kLastYear) return std::nullopt;
  return Time(std::chrono::seconds(absl::ToUnixSeconds(*next)));
}

}  // namespace swarm::cron
