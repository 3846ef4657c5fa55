#include "config/values.h"

#include <array>
#include <charconv>

#include "base/strings.h"
#include "base/units.h"

namespace swarm::config {
namespace {

struct Unit {
  std::string_view name;
  std::int64_t size;
};

constexpr std::array<Unit, 6> kDurations = {{{"h", 3'600'000'000'000},
                                             {"m", 60'000'000'000},
                                             {"s", 1'000'000'000},
                                             {"ms", 1'000'000},
                                             {"us", 1'000},
                                             {"ns", 1}}};
constexpr std::array<Unit, 5> kBytes = {{{"TiB", std::int64_t{1} << 40},
                                         {"GiB", std::int64_t{1} << 30},
                                         {"MiB", std::int64_t{1} << 20},
                                         {"KiB", std::int64_t{1} << 10},
                                         {"B", 1}}};

template <std::size_t N>
std::string Format(std::int64_t value, const std::array<Unit, N>& units, std::string_view zero) {
  if (value == 0) return std::string(zero);
  for (const Unit& unit : units) {
    if (value % unit.size == 0) return std::to_string(value / unit.size) + std::string(unit.name);
  }
  return std::to_string(value);
}

}  // namespace

std::optional<Duration> ParseDuration(std::string_view text) {
  return base::ParseDuration(text, base::DurationSyntax::kConfig);
}

std::optional<std::int64_t> ParseBytes(std::string_view text) {
  return base::ParseSize(text, base::SizeSyntax::kConfig);
}

std::optional<std::int64_t> ParseInteger(std::string_view text) {
  if (text.starts_with("+")) text.remove_prefix(1);
  std::int64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return value;
}

std::optional<bool> ParseBool(std::string_view text) {
  const std::string lower = base::ToLower(text);
  if (lower == "true" || lower == "yes" || lower == "on") return true;
  if (lower == "false" || lower == "no" || lower == "off") return false;
  return std::nullopt;
}

std::string FormatDuration(Duration value) { return Format(value.count(), kDurations, "0s"); }

std::string FormatBytes(std::int64_t value) { return Format(value, kBytes, "0"); }

}  // namespace swarm::config
