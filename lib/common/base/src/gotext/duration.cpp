#include <cstdint>

#include "base/units.h"
#include "gotext/gotext.h"

namespace swarm::gotext {
namespace {

constexpr std::uint64_t kMicro = 1'000;
constexpr std::uint64_t kMilli = 1'000'000;
constexpr std::uint64_t kSecond = 1'000'000'000;
constexpr std::uint64_t kMinute = 60 * kSecond;
constexpr std::uint64_t kHour = 60 * kMinute;

// `value` in units of `unit`, with as many decimals as it needs.
std::string Decimal(std::uint64_t value, std::uint64_t unit) {
  std::string out = std::to_string(value / unit);
  std::uint64_t rest = value % unit;
  if (rest == 0) return out;
  out += '.';
  for (std::uint64_t digit = unit / 10; rest != 0; digit /= 10) {
    out += static_cast<char>('0' + rest / digit);
    rest %= digit;
  }
  return out;
}

}  // namespace

std::string FormatDuration(Duration duration) {
  const std::int64_t count = duration.count();
  if (count == 0) return "0s";
  const bool negative = count < 0;
  const auto value =
      negative ? ~static_cast<std::uint64_t>(count) + 1 : static_cast<std::uint64_t>(count);
  std::string out = negative ? "-" : "";
  if (value < kMicro) return out + std::to_string(value) + "ns";
  if (value < kMilli) return out + Decimal(value, kMicro) + "\xc2\xb5s";
  if (value < kSecond) return out + Decimal(value, kMilli) + "ms";
  if (value >= kHour) out += std::to_string(value / kHour) + "h";
  if (value >= kMinute) out += std::to_string(value % kHour / kMinute) + "m";
  return out + Decimal(value % kMinute, kSecond) + "s";
}

Result<Duration> ParseDuration(std::string_view text) {
  using Kind = base::DurationError::Kind;
  base::DurationError error;
  if (const auto value = base::ParseDuration(text, base::DurationSyntax::kGo, &error))
    return *value;
  std::string what =
      error.kind == Kind::kInvalid ? "invalid duration " : "missing unit in duration ";
  if (error.kind == Kind::kUnknownUnit)
    what = "unknown unit " + Quote(error.unit) + " in duration ";
  return Status(Code::kInvalidArgument, "time: " + what + Quote(text));
}

}  // namespace swarm::gotext
