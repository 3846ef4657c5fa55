#include "base/units.h"

#include <algorithm>
#include <charconv>
#include <string>

#include "base/strings.h"

namespace swarm::base {
namespace {

__extension__ using Wide = __int128;

constexpr Wide kMaxInt64 = INT64_MAX;
constexpr int kLargestExponent = 400;

// A decimal number, kept as text so that no digit is rounded away.
struct Decimal {
  std::string digits;
  // The number of digits before the point. It may be negative, or exceed the length of `digits`.
  std::ptrdiff_t point = 0;

  // Multiplies the number by `factor`. Returns the product without its fraction, or nothing if the
  // number alone exceeds 2^63.
  std::optional<Wide> Times(Wide factor) const {
    const auto size = std::ssize(digits);
    const auto digit = [&](std::ptrdiff_t i) { return i >= 0 && i < size ? digits[i] - '0' : 0; };
    Wide whole = 0;
    for (std::ptrdiff_t i = 0; i < point; ++i) {
      whole = whole * 10 + digit(i);
      if (whole > kMaxInt64 + 1) return std::nullopt;
    }
    Wide fraction = 0;
    for (std::ptrdiff_t i = size - 1; i >= point; --i)
      fraction = (fraction + digit(i) * factor) / 10;
    return whole * factor + fraction;
  }
};

std::string_view TakeFront(std::string_view& text, std::size_t size) {
  const std::string_view front = text.substr(0, size);
  text.remove_prefix(front.size());
  return front;
}

std::string_view TakeDigits(std::string_view& text) {
  return TakeFront(text, text.find_first_not_of("0123456789"));
}

// Takes a sign if there is one, and returns whether it was a minus.
bool TakeSign(std::string_view& text) {
  return (text.starts_with('-') || text.starts_with('+')) && TakeFront(text, 1) == "-";
}

// Takes "12", "1.5", "1." or ".5", and with `exponents` also "1e-3".
std::optional<Decimal> TakeDecimal(std::string_view& text, bool exponents) {
  Decimal number{std::string(TakeDigits(text))};
  number.point = std::ssize(number.digits);
  if (text.starts_with('.')) {
    text.remove_prefix(1);
    number.digits += TakeDigits(text);
  }
  if (number.digits.empty()) return std::nullopt;
  if (exponents && (text.starts_with('e') || text.starts_with('E'))) {
    text.remove_prefix(1);
    const bool negative = TakeSign(text);
    const std::string_view digits = TakeDigits(text);
    int exponent = 0;
    const auto read = std::from_chars(digits.data(), digits.data() + digits.size(), exponent);
    if (read.ec != std::errc() || exponent > kLargestExponent) return std::nullopt;
    number.point += negative ? -exponent : exponent;
  }
  return number;
}

std::optional<Wide> SizeUnit(std::string_view name, SizeSyntax syntax) {
  if (name.empty() || name == "b") return 1;
  const std::size_t prefix = std::string_view("kmgtp").find(name[0]);
  const std::string_view suffix = name.substr(1);
  const bool config = syntax == SizeSyntax::kConfig;
  const bool known = suffix.empty() || suffix == "b" || suffix == "ib" || (config && suffix == "i");
  if (prefix == name.npos || !known) return std::nullopt;
  Wide unit = 1;
  for (std::size_t i = 0; i <= prefix; ++i) unit *= config && suffix == "b" ? 1000 : 1024;
  return unit;
}

std::optional<Wide> DurationUnit(std::string_view name, DurationSyntax syntax) {
  struct Unit {
    std::int64_t nanoseconds;
    std::string_view go_names;
    std::string_view config_names;
  };
  static constexpr Unit kUnits[] = {{1, "ns", ""},
                                    {1'000, "us \u00B5s \u03BCs", ""},
                                    {1'000'000, "ms", "msec"},
                                    {1'000'000'000, "s", "sec secs second seconds"},
                                    {60'000'000'000, "m", "min mins minute minutes"},
                                    {3'600'000'000'000, "h", "hour hours"},
                                    {86'400'000'000'000, "", "d day days"}};
  const auto among = [name](std::string_view names) {
    return std::ranges::count(SplitNonEmpty(names, " "), name) > 0;
  };
  for (const Unit& unit : kUnits) {
    if (among(unit.go_names) || (syntax == DurationSyntax::kConfig && among(unit.config_names))) {
      return unit.nanoseconds;
    }
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::int64_t> ParseSize(std::string_view text, SizeSyntax syntax) {
  text = Trim(text);
  const bool negative = TakeSign(text);
  // The configuration refuses a fraction without a unit, such as "1.5". Docker reads that as one
  // byte.
  if (syntax == SizeSyntax::kConfig && text.find('.') != text.npos &&
      text.find_first_not_of("0123456789.") == text.npos) {
    return std::nullopt;
  }
  const auto number = TakeDecimal(text, true);
  const auto unit = SizeUnit(ToLower(Trim(text)), syntax);
  const auto bytes = number && unit ? number->Times(*unit) : std::nullopt;
  if (!bytes || *bytes > (negative ? 0 : kMaxInt64)) return std::nullopt;
  return static_cast<std::int64_t>(*bytes);
}

std::optional<std::chrono::nanoseconds> ParseDuration(std::string_view text, DurationSyntax syntax,
                                                      DurationError* error) {
  using Kind = DurationError::Kind;
  const auto fail = [error](Kind kind, std::string_view unit = {}) {
    if (error != nullptr) *error = {kind, unit};
    return std::nullopt;
  };
  const bool go = syntax == DurationSyntax::kGo;
  const bool negative = TakeSign(text);
  if (text == "0") return std::chrono::nanoseconds(0);
  const Wide limit = !negative ? kMaxInt64 : go ? kMaxInt64 + 1 : 0;
  Wide total = 0;
  do {
    const auto number = TakeDecimal(text, !go);
    if (!number || !number->Times(1)) return fail(Kind::kInvalid);
    const std::string_view name = TakeFront(text, text.find_first_of("0123456789."));
    if (name.empty()) return fail(Kind::kMissingUnit);
    const auto unit = DurationUnit(go ? std::string(name) : ToLower(Trim(name)), syntax);
    if (!unit) return fail(Kind::kUnknownUnit, name);
    // Go's floating point rounds "0.3333333333333333333h" up to 20 minutes. Adding a ten-thousandth
    // of a nanosecond has the same effect.
    constexpr Wide kPartsPerNanosecond = 10'000;
    total += (*number->Times(*unit * kPartsPerNanosecond) + (go ? 1 : 0)) / kPartsPerNanosecond;
    if (total > limit) return fail(Kind::kInvalid);
  } while (!text.empty());
  return std::chrono::nanoseconds(static_cast<std::int64_t>(negative ? -total : total));
}

}  // namespace swarm::base
