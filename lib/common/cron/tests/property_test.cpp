// Compares Expression::Next with a slow second implementation (minute_walk.h), for random
// expressions and times, mostly near a change of the clocks.
#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <string>
#include <vector>

#include "cron/expression.h"
#include "minute_walk.h"

namespace swarm::cron {
namespace {

using std::chrono::days;
using std::chrono::minutes;

class ExpressionGenerator {
 public:
  explicit ExpressionGenerator(std::uint64_t seed) : random_(seed) {}

  int Below(int limit) { return static_cast<int>(random_() % static_cast<std::uint64_t>(limit)); }

  // Returns a random field, and adds the values that it matches to `set`.
  std::string Write(int first, int last, std::set<int>& set) {
    std::string text;
    for (int items = 1 + Below(3); items > 0; --items) {
      if (!text.empty()) text += ',';
      int from = first + Below(last - first + 1);
      int to = from + Below(last - from + 1);
      int step = 1;
      const int kind = Below(4);
      if (kind == 0) {
        text += '*';
        from = first;
        to = last;
      } else if (kind == 1) {
        text += std::to_string(from);
        to = from;
      } else {
        text += std::to_string(from) + "-" + std::to_string(to);
      }
      if (kind != 1 && Below(2) == 0) {
        step = 1 + Below(last);
        text += "/" + std::to_string(step);
      }
      for (int value = from; value <= to; value += step) set.insert(value);
    }
    return text;
  }

  std::string Write(Sets& sets) {
    const std::string minute = Write(0, 59, sets.minutes);
    const std::string hour = Write(0, 23, sets.hours);
    const std::string day = Below(2) == 0 ? Any(1, 31, sets.days) : Write(1, 31, sets.days);
    const std::string month = Any(1, 12, sets.months);
    const std::string weekday =
        Below(2) == 0 ? Any(0, 6, sets.weekdays) : Write(0, 6, sets.weekdays);
    sets.either_day = day[0] != '*' && weekday[0] != '*';
    return minute + " " + hour + "  " + day + "\t" + month + " " + weekday;
  }

 private:
  static std::string Any(int first, int last, std::set<int>& set) {
    for (int value = first; value <= last; ++value) set.insert(value);
    return "*";
  }

  std::mt19937_64 random_;
};

struct ClockChange {
  const char* zone;
  std::int64_t change;  // the time at which its clocks change
};

// These clocks change forward and back, by half an hour, at midnight, by a whole day, and never.
constexpr ClockChange kClockChanges[] = {
    {"Europe/Berlin", 1774746000},       {"Europe/Berlin", 1792890000},
    {"America/New_York", 1772953200},    {"America/New_York", 1793512800},
    {"Australia/Lord_Howe", 1775314800}, {"Australia/Lord_Howe", 1791041400},
    {"America/Santiago", 1775361600},    {"America/Santiago", 1788667200},
    {"Pacific/Apia", 1325239200},        {"UTC", 1774746000},
    {"Asia/Kathmandu", 1774746000},
};

TEST(CronPropertyTest, AgreesWithLookingAtTheClockEveryMinute) {
  const char* soak = std::getenv("SWARM_SOAK");
  const int runs = soak != nullptr ? 200 : 12;
  int found = 0;
  std::uint64_t seed = 1;
  for (const ClockChange& place : kClockChanges) {
    const auto zone = Zone::Find(place.zone);
    ASSERT_TRUE(zone.ok()) << zone.status();
    const WallClock clock(place.zone);
    for (int run = 0; run < runs; ++run, ++seed) {
      ExpressionGenerator generator(seed);
      Sets sets;
      const std::string text = generator.Write(sets);
      auto expression = Expression::Parse(text);
      ASSERT_TRUE(expression.ok()) << expression.status();
      const Time change{std::chrono::seconds(place.change)};
      Time after = change - minutes(30 * 60) + std::chrono::seconds(generator.Below(36 * 3600));
      for (int i = 0; i < 8; ++i) {
        const Time end = after + days(2);
        const auto expected = WalkToNext(sets, clock, after, end);
        const auto next = expression->Next(after, *zone);
        if (!expected) {
          EXPECT_TRUE(!next || *next > end) << text << " after " << Format(after, *zone);
          break;
        }
        ++found;
        ASSERT_TRUE(next.has_value()) << text;
        ASSERT_EQ(Format(*next, *zone), Format(*expected, *zone))
            << text << " after " << Format(after, *zone) << ", seed " << seed;
        after = *next;
      }
    }
  }
  EXPECT_GT(found, 300);
}

}  // namespace
}  // namespace swarm::cron
