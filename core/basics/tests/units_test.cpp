// These cases pin the spellings that released versions accept or refuse. Each case's name says
// where the spelling is used.
#include "base/units.h"

#include <gtest/gtest.h>

#include <random>
#include <string>
#include <vector>

namespace swarm::base {
namespace {

constexpr std::int64_t kKiB = 1024;
constexpr std::int64_t kMiB = kKiB << 10;
constexpr std::int64_t kGiB = kKiB << 20;
constexpr std::int64_t kTiB = kKiB << 30;
constexpr std::int64_t kMilli = 1'000'000;
constexpr std::int64_t kSecond = 1000 * kMilli;
constexpr std::int64_t kMinute = 60 * kSecond;
constexpr std::int64_t kHour = 60 * kMinute;
constexpr std::nullopt_t kRefused = std::nullopt;

struct Row {
  std::optional<std::int64_t> value;
  std::vector<std::string_view> spellings;
};

void ExpectTable(SizeSyntax syntax, const std::vector<Row>& rows) {
  for (const Row& row : rows) {
    for (const auto text : row.spellings) EXPECT_EQ(ParseSize(text, syntax), row.value) << text;
  }
}

void ExpectTable(DurationSyntax syntax, const std::vector<Row>& rows) {
  for (const Row& row : rows) {
    for (const auto text : row.spellings) {
      const auto read = ParseDuration(text, syntax);
      EXPECT_EQ(read ? std::optional(read->count()) : kRefused, row.value) << text;
    }
  }
}

TEST(SizeTest, Configuration) {
  ExpectTable(SizeSyntax::kConfig,
              {{0, {"0", "-0", "0B", "0GiB"}},
               {7, {"7", "+7", "007", "7B", "7b", "7 B", "7.B", "7.9B"}},
               {kKiB, {"1k", "1K", "1Ki", "1KiB", "1kib", "1 KiB", "1KiB "}},
               {512 * kMiB, {"512m", "512M", "512Mi", "512MiB", ".5G", "0.5GiB"}},
               {kGiB, {"1g", "1gi", "1GIB"}},
               {2 * kTiB, {"2t", "2Ti", "2TiB"}},
               {1500, {"1.5kB", "1.5KB"}},
               {512'000'000, {"512MB", "512mb"}},
               {1'000'001'000, {"1.000001GB"}},
               {2'000'000'000'000, {"2TB"}},
               {1126, {"1.1k"}},
               {INT64_MAX, {"9223372036854775807", "9223372036854775807B"}},
               {kRefused,
                {"", "MiB", ".MiB", "1.5", "-1", "-1MiB", "1Mx", "1MiB2", "1G512M", "0x10",
                 "9223372036854775808", "8388608TiB"}}});
}

TEST(SizeTest, FlagsAndComposeFiles) {
  ExpectTable(
      SizeSyntax::kDocker,
      {{0, {"0", "0.5"}},
       {7, {"7", "7b", "7B", "7.", "7.9", " 7 ", "\t7\n"}},
       {kKiB, {"1k", "1K", "1kb", "1KB", "1KiB", "1 kb"}},
       {512 * kMiB, {"512m", "512MB", "512mb", "512MiB", ".5g", " 512 M "}},
       {3 * kGiB / 2, {"1.5g", "1.5GB", "1.500000000000000g"}},
       {kTiB, {"1t", "1TB", "1tib"}},
       {kTiB << 10, {"1p", "1PB", "1PiB"}},
       {107'374'182, {"0.1g"}},
       {kRefused, {"", "m", ".", "12x", "1mi", "1ib", "1kbb", "1.2.3k", "-1m", "1 2m", "8192p"}}});
}

TEST(SizeTest, LogOptionMaxSize) {
  ExpectTable(SizeSyntax::kDocker, {{1000, {"1000", "1000b", "1e3", "1E+3B", "10000e-1"}},
                                    {10 * kMiB, {"10m", "10M", "10mb", "10MB", "1e1m"}},
                                    {512, {".5k", "5e-1kB"}},
                                    {kTiB, {"1t", "1024g"}},
                                    {kRefused, {"inf", "nan", "1e", "1e999", "1e99", "1bb"}}});
}

TEST(SizeTest, AutoscalersMemoryLabel) {
  ExpectTable(SizeSyntax::kConfig, {{400 * kMiB, {"400MiB", "+400MiB", "4e2MiB", "400.0MiB"}},
                                    {kGiB / 4, {".25GiB", "0.250000000GiB", "262144KiB"}},
                                    {kRefused, {"-1MiB", "infMiB", "KiB"}}});
}

TEST(DurationTest, FlagsLabelsAndComposeFiles) {
  ExpectTable(DurationSyntax::kGo,
              {{0, {"0", "+0", "-0", "0s", "0.9ns"}},
               {3000, {"3000ns", "3us", "+3us", "3\u00B5s", "3\u03BCs"}},
               {300 * kMilli, {"300ms", "0.3s", ".3s", "0.300000000000000000000000s"}},
               {-90 * kMinute, {"-1.5h", "-1h30m", "-30m1.h"}},
               {20 * kMinute, {"0.3333333333333333333h"}},
               {INT64_MAX, {"9223372036854775807ns", "2562047h47m16.854775807s"}},
               {INT64_MIN, {"-9223372036854775808ns"}},
               {kRefused,
                {"", "-", "5", "00", "s", ".s", "1d", "1S", "1 s", "1min", "1e3s", "1h-1m",
                 "9223372036854775808ns", "-9223372036854775809ns", "3000000h"}}});
}

TEST(DurationTest, Configuration) {
  ExpectTable(DurationSyntax::kConfig,
              {{0, {"0", "0s", "0.999999ns"}},
               {2000, {"2000ns", "2000NS", "2us", "2US", "2\u00B5s", "2\u03BCs"}},
               {2 * kMilli, {"2ms", "2MS", "2msec", ".002s"}},
               {2 * kSecond, {"2s", "2 s", "2s ", "2.s", "2sec", "2secs", "2second", "2 Seconds"}},
               {2 * kMinute, {"2m", "2M", "2min", "2mins", "2minute", "2 Minutes"}},
               {2 * kHour, {"2h", "2H", "2hour", "2 hours"}},
               {36 * kHour, {"1.5d", "1d12h", "1 Day 12 hours", "1.5days"}},
               {90 * kMinute, {"1.5h", "1h30m", "1H 30min", "1 hour 30 minutes"}},
               {INT64_MAX, {"9223372036854775807ns"}},
               {kRefused,
                {"", "5", "s", "-1s", " 1s", "1.s.", "1x", "1w", "9999999999h", "1..5s", "1 5s"}}});
}

TEST(DurationTest, LabelsOfTheSimulatedExecutor) {
  ExpectTable(DurationSyntax::kConfig,
              {{0, {"0", "-0s"}},
               {250 * kMilli, {"250ms", ".25s", "0.2500000000s", "2.5e2ms", "25E-2s", "250000us"}},
               {2 * kHour, {"2h", "120m"}},
               {kRefused, {"soon", "1e3", "-1ms", "infs"}}});
}

// Sanitizers check the arithmetic. Every text that kGo accepts must have the same value with
// kConfig, unless it is negative.
TEST(UnitsFuzzTest, AnyTextIsReadOrRefused) {
  constexpr std::string_view kPieces[] = {"0", "1", "9999999999", ".", "e", "-", "+",  " ",   "400",
                                          "h", "m", "s",          "k", "p", "b", "ib", "\xff"};
  std::mt19937 random(1);
  int read = 0;
  for (int round = 0; round < 20'000; ++round) {
    std::string text;
    for (auto n = random() % 7; n > 0; --n) text += kPieces[random() % std::size(kPieces)];
    for (const auto syntax : {SizeSyntax::kDocker, SizeSyntax::kConfig}) {
      EXPECT_GE(ParseSize(text, syntax).value_or(0), 0) << text;
    }
    const auto go = ParseDuration(text, DurationSyntax::kGo);
    const auto config = ParseDuration(text, DurationSyntax::kConfig);
    if (!go || go->count() < 0) continue;
    ++read;
    ASSERT_TRUE(config) << text;
    EXPECT_LE(std::chrono::abs(*go - *config).count(), 3) << text;
  }
  EXPECT_GT(read, 100);
}

}  // namespace
}  // namespace swarm::base
