#include "base/time_text.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <limits>

namespace swarm::base {
namespace {

TEST(TimeTextTest, WritesEachKindOfFraction) {
  const struct {
    std::int32_t nanos;
    Fraction fraction;
    const char* text;
  } cases[] = {
      {0, Fraction::kShortest, "2020-09-13T12:26:40Z"},
      {0, Fraction::kThousands, "2020-09-13T12:26:40Z"},
      {0, Fraction::kNineDigits, "2020-09-13T12:26:40.000000000Z"},
      {120'000'000, Fraction::kShortest, "2020-09-13T12:26:40.12Z"},
      {120'000'000, Fraction::kThousands, "2020-09-13T12:26:40.120Z"},
      {100'000, Fraction::kThousands, "2020-09-13T12:26:40.000100Z"},
      {10, Fraction::kThousands, "2020-09-13T12:26:40.000000010Z"},
  };
  for (const auto& [nanos, fraction, text] : cases) {
    EXPECT_EQ(TimeText(1'600'000'000, nanos, fraction), text);
  }
}

TEST(TimeTextTest, FollowsTheMinuteInBothDirections) {
  EXPECT_EQ(TimeText(0, 0, Fraction::kShortest), "1970-01-01T00:00:00Z");
  EXPECT_EQ(TimeText(-1, 0, Fraction::kShortest), "1969-12-31T23:59:59Z");
  EXPECT_EQ(TimeText(61, 0, Fraction::kShortest), "1970-01-01T00:01:01Z");
  EXPECT_EQ(MinuteText(1'600'000'000), "2020-09-13 12:26 UTC");
}

TEST(TimeTextTest, ClampsExtremeValues) {
  using Limits = std::numeric_limits<std::int64_t>;
  EXPECT_EQ(TimeText(Limits::min(), -1, Fraction::kShortest), "0001-01-01T00:00:00Z");
  EXPECT_EQ(TimeText(Limits::max(), 2'000'000'000, Fraction::kShortest),
            "9999-12-31T23:59:59.999999999Z");
  EXPECT_EQ(MinuteText(Limits::max()), "9999-12-31 23:59 UTC");
  EXPECT_TRUE(IsWritableTime(-1, 999'999'999));
  EXPECT_FALSE(IsWritableTime(0, -1));
  EXPECT_FALSE(IsWritableTime(Limits::max(), 0));
}

}  // namespace
}  // namespace swarm::base
