#include "cron/expression.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace swarm::cron {
namespace {

Zone Find(std::string_view name) { return Zone::Find(name).value(); }

Time At(std::string_view text) {
  absl::Time time;
  std::string error;
  EXPECT_TRUE(absl::ParseTime("%Y-%m-%dT%H:%M:%S%Ez", std::string(text), &time, &error)) << error;
  return Time(std::chrono::seconds(absl::ToUnixSeconds(time)));
}

// The next `count` runs as the zone's clocks show them.
std::vector<std::string> Runs(std::string_view expression, std::string_view after, const Zone& zone,
                              int count) {
  const Expression parsed = Expression::Parse(expression).value();
  std::vector<std::string> out;
  Time time = At(after);
  for (int i = 0; i < count; ++i) {
    const auto next = parsed.Next(time, zone);
    if (!next) break;
    out.push_back(Format(*next, zone));
    time = *next;
  }
  return out;
}

std::string ErrorOf(std::string_view text) {
  const auto parsed = Expression::Parse(text);
  EXPECT_FALSE(parsed.ok()) << text;
  return parsed.ok() ? "" : parsed.status().message();
}

using Texts = std::vector<std::string>;

TEST(CronTest, FindsTheNextRuns) {
  EXPECT_EQ(Runs("*/20 9 * * *", "2026-12-20T09:10:05+00:00", {}, 3),
            (Texts{"2026-12-20T09:20:00+00:00", "2026-12-20T09:40:00+00:00",
                   "2026-12-21T09:00:00+00:00"}));
  EXPECT_EQ(Runs("@monthly", "2026-12-20T09:10:00+00:00", {}, 2),
            (Texts{"2027-01-01T00:00:00+00:00", "2027-02-01T00:00:00+00:00"}));
  EXPECT_EQ(Runs("0 3 29 2 *", "2026-12-20T00:00:00+00:00", {}, 2),
            (Texts{"2028-02-29T03:00:00+00:00", "2032-02-29T03:00:00+00:00"}));
}

TEST(CronTest, TheNextRunIsStrictlyLater) {
  EXPECT_EQ(Runs("0 3 * * *", "2026-12-20T03:00:00+00:00", {}, 1),
            Texts{"2026-12-21T03:00:00+00:00"});
  EXPECT_EQ(Runs("0 3 * * *", "2026-12-20T02:59:59+00:00", {}, 1),
            Texts{"2026-12-20T03:00:00+00:00"});
}

// 1 January 2027 is a Friday.
TEST(CronTest, EitherDaySufficesIfBothAreRestricted) {
  EXPECT_EQ(Runs("0 0 3 * mon", "2027-01-01T00:00:00+00:00", {}, 3),
            (Texts{"2027-01-03T00:00:00+00:00", "2027-01-04T00:00:00+00:00",
                   "2027-01-11T00:00:00+00:00"}));
  EXPECT_EQ(Runs("0 0 */2 * mon", "2027-01-01T00:00:00+00:00", {}, 2),
            (Texts{"2027-01-11T00:00:00+00:00", "2027-01-25T00:00:00+00:00"}));
}

TEST(CronTest, NamesAndNumbersMeanTheSame) {
  const char* months[] = {"jan", "FEB", "Mar", "apr", "may", "jun",
                          "jul", "aug", "sep", "oct", "nov", "dec"};
  for (int i = 0; i < 12; ++i) {
    const std::string number = std::to_string(i + 1);
    EXPECT_EQ(Runs("0 0 1 " + std::string(months[i]) + " *", "2026-12-20T00:00:00+00:00", {}, 2),
              Runs("0 0 1 " + number + " *", "2026-12-20T00:00:00+00:00", {}, 2));
  }
  const char* weekdays[] = {"sun", "mon", "tue", "wed", "thu", "fri", "sat", "sun"};
  for (int i = 0; i < 8; ++i) {
    EXPECT_EQ(Runs("0 0 * * " + std::string(weekdays[i]), "2026-12-20T00:00:00+00:00", {}, 2),
              Runs("0 0 * * " + std::to_string(i), "2026-12-20T00:00:00+00:00", {}, 2));
  }
  EXPECT_EQ(Runs("0 0 * * fri-sun", "2026-12-20T00:00:00+00:00", {}, 5),
            Runs("0 0 * * 0,5,6", "2026-12-20T00:00:00+00:00", {}, 5));
}

// In Berlin, clocks go from 02:00 to 03:00 on 29 March 2026.
TEST(CronTest, ASkippedHourFiresOnceRightAfterIt) {
  const Zone berlin = Find("Europe/Berlin");
  EXPECT_EQ(Runs("30 2 * * *", "2026-03-28T12:00:00+01:00", berlin, 2),
            (Texts{"2026-03-29T03:00:00+02:00", "2026-03-30T02:30:00+02:00"}));
  EXPECT_EQ(Runs("*/15 2,3 * * *", "2026-03-29T00:00:00+01:00", berlin, 2),
            (Texts{"2026-03-29T03:00:00+02:00", "2026-03-29T03:15:00+02:00"}));
}

// In Berlin, clocks go from 03:00 back to 02:00 on 25 October 2026.
TEST(CronTest, ARepeatedHourFiresOnlyOnce) {
  const Zone berlin = Find("Europe/Berlin");
  EXPECT_EQ(Runs("30 2 * * *", "2026-10-24T12:00:00+02:00", berlin, 2),
            (Texts{"2026-10-25T02:30:00+02:00", "2026-10-26T02:30:00+01:00"}));
}

TEST(CronTest, HourlyExpressionsIgnoreClockChanges) {
  const Zone berlin = Find("Europe/Berlin");
  EXPECT_EQ(Runs("30 * * * *", "2026-03-29T01:00:00+01:00", berlin, 2),
            (Texts{"2026-03-29T01:30:00+01:00", "2026-03-29T03:30:00+02:00"}));
  EXPECT_EQ(Runs("30 * * * *", "2026-10-25T02:00:00+02:00", berlin, 3),
            (Texts{"2026-10-25T02:30:00+02:00", "2026-10-25T02:30:00+01:00",
                   "2026-10-25T03:30:00+01:00"}));
}

TEST(CronTest, ErrorsSayWhatToDo) {
  EXPECT_EQ(ErrorOf("0 25 * * *"),
            "schedule \"0 25 * * *\": hour \"25\": use * or numbers from 0 to 23");
  EXPECT_EQ(ErrorOf("0 0 * foo *"),
            "schedule \"0 0 * foo *\": month \"foo\": use * or numbers from 1 to 12, or names from "
            "jan to dec");
  EXPECT_EQ(ErrorOf("0 0 * *"),
            "schedule \"0 0 * *\": it has 4 fields instead of five: minute, hour, day of month, "
            "month, day of week");
  EXPECT_EQ(ErrorOf("5/15 * * * *"),
            "schedule \"5/15 * * * *\": minute \"5/15\": a step needs a range, such as 5-59/15");
  EXPECT_EQ(ErrorOf("0 0 30 2 *"), "schedule \"0 0 30 2 *\": this date never occurs");
}

TEST(CronTest, RefusesInvalidCronExpressions) {
  for (const char* text :
       {"", "@", "@reboot", "* * * * * *", "*/0 * * * *", "*/60 * * * *", "60 * * * *",
        "-1 * * * *", "+1 * * * *", "1- * * * *", "1,,2 * * * *", "5-1 * * * *", "1.5 * * * *",
        "* * 0 * *", "* * * 13 *", "* * * * 8", "* * * * monday", "* * * anf *", "** * * * *"}) {
    EXPECT_NE(ErrorOf(text), "");
  }
  EXPECT_LT(ErrorOf(std::string(100'000, '*')).size(), 400u);
}

TEST(CronTest, HasNoRunsAfterTheYear2261) {
  EXPECT_TRUE(Runs("@yearly", "2261-06-01T00:00:00+00:00", {}, 1).empty());
  EXPECT_TRUE(Runs("* * * * *", "9000-06-01T00:00:00+00:00", {}, 1).empty());
}

}  // namespace
}  // namespace swarm::cron
