#include "minute_walk.h"

#include <cstdlib>

namespace swarm::cron {
namespace {

constexpr std::chrono::minutes kWalkStep{1};

// Converts the time as if it were UTC. The result is good only for comparing and counting.
std::time_t Count(std::tm shown) { return timegm(&shown); }

bool AnyBetween(const Sets& sets, std::time_t first, std::time_t end) {
  for (std::time_t missing = first; missing < end; missing += 60) {
    std::tm shown{};
    gmtime_r(&missing, &shown);
    if (sets.Match(shown)) return true;
  }
  return false;
}

}  // namespace

bool Sets::Match(const std::tm& shown) const {
  const bool day = days.contains(shown.tm_mday);
  const bool weekday = weekdays.contains(shown.tm_wday);
  return minutes.contains(shown.tm_min) && hours.contains(shown.tm_hour) &&
         months.contains(shown.tm_mon + 1) && (either_day ? day || weekday : day && weekday);
}

WallClock::WallClock(const std::string& zone) {
  setenv("TZ", zone.c_str(), 1);
  tzset();
}

WallClock::~WallClock() {
  unsetenv("TZ");
  tzset();
}

std::tm WallClock::At(Time time) const {
  const std::time_t seconds = time.time_since_epoch().count();
  std::tm shown{};
  localtime_r(&seconds, &shown);
  return shown;
}

std::optional<Time> WalkToNext(const Sets& sets, const WallClock& clock, Time after, Time end) {
  const bool every_hour = sets.hours.size() == 24;
  // Begin a day earlier, to know which local times have already occurred.
  Time time = std::chrono::floor<std::chrono::minutes>(after) - std::chrono::days(1);
  std::time_t latest = Count(clock.At(time));
  for (time += kWalkStep; time <= end; time += kWalkStep) {
    const std::tm shown = clock.At(time);
    const std::time_t count = Count(shown);
    const bool shown_before = count <= latest;
    bool run = sets.Match(shown) && (every_hour || !shown_before);
    if (!every_hour && !shown_before) run |= AnyBetween(sets, latest + 60, count);
    if (!shown_before) latest = count;
    if (run && time > after) return time;
  }
  return std::nullopt;
}

}  // namespace swarm::cron
