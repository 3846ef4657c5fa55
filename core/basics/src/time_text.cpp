#include "base/time_text.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <cstddef>
#include <format>
#include <string_view>

namespace swarm::base {
namespace {

constexpr std::int64_t kFirstSecond = -62'135'596'800;  // 0001-01-01
constexpr std::int64_t kLastSecond = 253'402'300'799;   // 9999-12-31
constexpr std::int32_t kLastNano = 999'999'999;

std::chrono::sys_seconds ClampedTime(std::int64_t seconds) {
  return std::chrono::sys_seconds(
      std::chrono::seconds(std::clamp(seconds, kFirstSecond, kLastSecond)));
}

std::size_t FractionDigits(std::string_view nine, Fraction fraction) {
  if (fraction == Fraction::kNineDigits) return nine.size();
  const std::size_t needed = nine.find_last_not_of('0') + 1;
  return fraction == Fraction::kShortest ? needed : (needed + 2) / 3 * 3;
}

}  // namespace

bool IsWritableTime(std::int64_t seconds, std::int32_t nanos) {
  return seconds >= kFirstSecond && seconds <= kLastSecond && nanos >= 0 && nanos <= kLastNano;
}

void AppendTimeText(std::int64_t seconds, std::int32_t nanos, Fraction fraction, std::string& out) {
  // Neighbours in lists and logs often share their minute, and formatting it is the slow part.
  thread_local auto known_minute = std::chrono::sys_time<std::chrono::minutes>::min();
  thread_local std::array<char, sizeof "2030-01-31T12:00:" - 1> minute_text;
  const auto time = ClampedTime(seconds);
  const auto minute = std::chrono::floor<std::chrono::minutes>(time);
  if (minute != known_minute) std::format_to(minute_text.data(), "{:%FT%R}:", minute);
  known_minute = minute;

  // The leading 1 keeps the zeros in front of the two digits of seconds and the nine of nanos.
  const auto rest = std::chrono::seconds(100) + (time - minute) +
                    std::chrono::nanoseconds(std::clamp(nanos, 0, kLastNano));
  std::array<char, 12> digits{};
  std::to_chars(digits.data(), digits.data() + digits.size(), rest.count());
  out.append(minute_text.data(), minute_text.size()).append(&digits[1], 2);
  const std::string_view nine(&digits[3], 9);
  if (const std::size_t size = FractionDigits(nine, fraction)) (out += '.') += nine.substr(0, size);
  out += 'Z';
}

std::string TimeText(std::int64_t seconds, std::int32_t nanos, Fraction fraction) {
  std::string out;
  AppendTimeText(seconds, nanos, fraction, out);
  return out;
}

std::string MinuteText(std::int64_t seconds) {
  return std::format("{:%F %R} UTC", ClampedTime(seconds));
}

}  // namespace swarm::base
