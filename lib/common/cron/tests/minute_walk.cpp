#include "minute_walk.h"

#include <cstdlib>

namespace swarm::cron {
namespace {

constexpr std::chrono::minutes kWalkStep{1};

// Converts the time as if it were UTC. The result is good only for comparing and counting.
std::time_t AsUtcSeconds(std::tm local_time) { return timegm(&local_time); }

bool AnyBetween(const Sets& sets, std::time_t first, std::time_t end) {
  for (std::time_t missing = first; missing < end; missing += 60) {
    std::tm local_time{};
    gmtime_r(&missing, &local_time);
    if (sets.Match(local_time)) return true;
  }
  return false;
}

}  // namespace

bool Sets::Match(const std::tm& local_time) const {
  const bool day = days.contains(local_time.tm_mday);
  const bool weekday = weekdays.contains(local_time.tm_wday);
  return minutes.contains(local_time.tm_min) && hours.contains(local_time.tm_hour) &&
         months.contains(local_time.tm_mon + 1) && (either_day ? day || weekday : day && weekday);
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
  std::tm local_time{};
  localtime_r(&seconds, &local_time);
  return local_time;
}

std::optional<Time> WalkToNext(const Sets& sets, const WallClock& clock, Time after, Time end) {
  const bool every_hour = sets.hours.size() == 24;
  // Begin a day earlier, to know which local times have already occurred.
  Time time = std::chrono::floor<std::chrono::minutes>(after) - std::chrono::days(1);
  std::time_t latest = AsUtcSeconds(clock.At(time));
  for (time += kWalkStep; time <= end; time += kWalkStep) {
    const std::tm local_time = clock.At(time);
    const std::time_t count = AsUtcSeconds(local_time);
    const bool is_repeated = count <= latest;
    bool run = sets.Match(local_time) && (every_hour || !is_repeated);
    if (!every_hour && !is_repeated) run |= AnyBetween(sets, latest + 60, count);
    if (!is_repeated) latest = count;
    if (run && time > after) return time;
  }
  return std::nullopt;
}

}  // namespace swarm::cron
