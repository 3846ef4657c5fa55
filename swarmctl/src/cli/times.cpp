#include "cli/times.h"

#include <google/protobuf/util/time_util.h>
#include <re2/re2.h>
#include <ctime>
#include <optional>

#include "base/units.h"
#include "cli/errors.h"
#include "cli/flags.h"
#include "output/words.h"

namespace swarm::ctl {
namespace {

std::optional<Duration> ParseAge(std::string text) {
  if (text.ends_with(" ago")) text.resize(text.size() - 4);
  if (text == "now") return Duration::zero();
  if (const auto age = base::ParseDuration(text, base::DurationSyntax::kGo)) return age;
  double count = 0;
  std::string unit;
  std::string rest;
  if (RE2::FullMatch(text, R"((\d{1,5}(?:\.\d+)?) ?(days?|d|weeks?|w) ?(.*))", &count, &unit,
                     &rest))
    text = std::to_string(count * (unit[0] == 'w' ? 168 : 24)) + "h" + rest;
  return base::ParseDuration(text, base::DurationSyntax::kConfig);
}

// Returns seconds since 1970. A time of day without a date means its most recent occurrence. A date
// without a time means the day's beginning, or its end if `is_until` is set.
std::optional<std::int64_t> ParseDayAndTime(const std::string& text, std::time_t now,
                                            bool is_until) {
  std::string day;
  std::string clock;
  std::string zone;
  if (!RE2::FullMatch(
          text,
          R"((today|yesterday|\d{4}-\d\d?-\d\d?)?(?:(?:^|[ t])(\d\d?:\d\d(?::\d\d)?))? ?(z|utc|[+-]\d\d:?\d\d)?)",
          &day, &clock, &zone) ||
      (day.empty() && clock.empty()))
    return std::nullopt;
  std::tm parts{};
  if (zone.size() > 3 && strptime(zone.c_str(), "%z", &parts) == nullptr) return std::nullopt;
  const std::time_t offset = parts.tm_gmtoff;
  const std::time_t now_in_zone = now + offset;
  zone.empty() ? localtime_r(&now, &parts) : gmtime_r(&now_in_zone, &parts);
  const auto read = [&parts](const std::string& part, const char* format) {
    const char* end = strptime(part.c_str(), format, &parts);
    return end != nullptr && *end == '\0';
  };
  if (day.contains('-') && !read(day, "%F")) return std::nullopt;
  if (!(std::chrono::year(parts.tm_year + 1900) / (parts.tm_mon + 1) / parts.tm_mday).ok())
    return std::nullopt;
  parts.tm_hour = parts.tm_min = parts.tm_sec = 0;
  if (!clock.empty() && !read(clock, "%T") && !read(clock, "%R")) return std::nullopt;
  const auto days_later = [&](int days) {
    std::tm moved = parts;
    moved.tm_mday += days;
    moved.tm_isdst = -1;
    return zone.empty() ? mktime(&moved) : timegm(&moved) - offset;
  };
  const bool yesterday = day == "yesterday" || (day.empty() && days_later(0) > now);
  return days_later((yesterday ? -1 : 0) + (is_until && clock.empty() ? 1 : 0));
}

Result<google::protobuf::Timestamp> ParseSinceOrUntil(const std::string& text, WallTime now,
                                                      bool is_until) {
  const std::string flag = is_until ? "--until" : "--since";
  using namespace std::chrono_literals;
  using google::protobuf::util::TimeUtil;
  google::protobuf::Timestamp out;
  if (const auto seconds = ParseInt(text, 10, 64); seconds.ok()) {
    out.set_seconds(*seconds);
  } else if (const auto ago = ParseAge(ToLower(Trim(text)))) {
    out = TimeUtil::NanosecondsToTimestamp(now.time_since_epoch().count()) -
          TimeUtil::NanosecondsToDuration(ago->count());
  } else if (const auto typed =
                 ParseDayAndTime(ToLower(Trim(text)), now.time_since_epoch() / 1s, is_until)) {
    out.set_seconds(*typed);
  } else if (!TimeUtil::FromString(text, &out)) {
    return Bad(flag +
               " must be a time (03:10, yesterday, 2030-01-31 12:00, 2030-01-31T12:00:00Z), "
               "seconds since 1970, or a duration before now (10m, 2d): " +
               text);
  }
  // Limit the range, because times are compared as nanoseconds in 64 bits.
  constexpr std::int64_t kMaxSeconds = Duration::max() / 1s - 1;
  if (out.seconds() >= -kMaxSeconds && out.seconds() <= kMaxSeconds) return out;
  return Bad(flag + " must be between the years 1678 and 2261: " + text);
}

}  // namespace

Result<google::protobuf::Timestamp> ParseSince(const std::string& text, WallTime now) {
  return ParseSinceOrUntil(text, now, /*is_until=*/false);
}

Result<google::protobuf::Timestamp> ParseUntil(const std::string& text, WallTime now) {
  return ParseSinceOrUntil(text, now, /*is_until=*/true);
}

}  // namespace swarm::ctl
