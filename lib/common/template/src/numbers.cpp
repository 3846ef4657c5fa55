#include "numbers.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdlib>

#include "base/strings.h"
#include "gotext/gotext.h"
#include "gotext/runes.h"

namespace swarm::templates {
namespace {

constexpr std::int64_t kDefaultPrecision = 6;

std::string InBase(std::uint64_t value, int base) {
  char buffer[64];
  const auto end = std::to_chars(buffer, buffer + sizeof buffer, value, base);
  return {buffer, end.ptr};
}

void FillWithZeros(std::string& digits, std::int64_t wanted) {
  const auto size = static_cast<std::size_t>(std::max<std::int64_t>(wanted, 0));
  if (digits.size() < size) digits.insert(0, size - digits.size(), '0');
}

std::string Exponent(int value) {
  const std::string digits = std::to_string(std::abs(value));
  return (value < 0 ? "p-" : "p+") + std::string(digits.size() < 2 ? "0" : "") + digits;
}

// %b: all bits of the mantissa as a decimal number, and a power of 2.
std::string Binary(double value) {
  constexpr int kMantissa = 53;
  constexpr int kLeast = -1074;
  int exponent = 0;
  const double fraction = std::frexp(value, &exponent);
  const int power = value == 0 ? kLeast : std::max(exponent - kMantissa, kLeast);
  const auto mantissa = static_cast<std::uint64_t>(std::ldexp(fraction, exponent - power));
  return std::to_string(mantissa) + (power < 0 ? "p-" : "p+") + std::to_string(std::abs(power));
}

// %x: 0x1.8p+00.
std::string Hexadecimal(double value, std::optional<std::int64_t> precision) {
  int exponent = 0;
  // Normalise the mantissa to between 1 and 2, even for a subnormal value.
  const double mantissa = value == 0 ? 0 : 2 * std::frexp(value, &exponent);
  if (value != 0) --exponent;
  constexpr std::int64_t kMostDigits = 13;
  char buffer[64];
  const auto end =
      precision ? std::to_chars(buffer, buffer + sizeof buffer, mantissa, std::chars_format::hex,
                                static_cast<int>(std::min(*precision, kMostDigits)))
                : std::to_chars(buffer, buffer + sizeof buffer, mantissa, std::chars_format::hex);
  std::string digits(buffer, std::find(buffer, end.ptr, 'p'));
  if (digits.front() == '2') {  // rounding has carried into the first digit
    digits.front() = '1';
    ++exponent;
  }
  if (precision.value_or(0) > kMostDigits) {
    digits.append(static_cast<std::size_t>(*precision - kMostDigits), '0');
  }
  return "0x" + digits + Exponent(exponent);
}

std::string Rounded(double value, std::chars_format form, std::int64_t precision) {
  // A double has at most this many digits after the point, and at most 309 digits before it.
  constexpr std::int64_t kMostDigits = 1100;
  const auto digits = static_cast<int>(std::min(precision, kMostDigits));
  std::string text(static_cast<std::size_t>(kMostDigits) + 400, '\0');
  const auto end = std::to_chars(text.data(), text.data() + text.size(), value, form, digits);
  text.resize(static_cast<std::size_t>(end.ptr - text.data()));
  if (form != std::chars_format::general && precision > digits) {
    const std::size_t exponent = std::min(text.find('e'), text.size());
    text.insert(exponent, static_cast<std::size_t>(precision - digits), '0');
  }
  return text;
}

// Applies the flag "#": ensures a decimal point, and adds zeros up to `missing` significant digits.
// `marks` are the letters that begin the exponent.
std::string WithPoint(std::string text, std::string_view marks, std::int64_t missing) {
  const std::size_t exponent = std::min(text.find_first_of(marks), text.size());
  const std::string tail = text.substr(exponent);
  text.resize(exponent);
  bool counts = false;
  for (const char c : text) {
    if (c == '.') continue;
    counts |= c != '0';
    if (counts) --missing;
  }
  if (text.find('.') == text.npos) {
    if (text == "0") --missing;
    text += '.';
  }
  if (missing > 0) text.append(static_cast<std::size_t>(missing), '0');
  return text + tail;
}

// Returns the digits of a value that is not negative.
std::string Digits(double value, std::string_view verb, std::optional<std::int64_t> precision) {
  const std::int64_t or_default = precision.value_or(kDefaultPrecision);
  if (verb == "b") return Binary(value);
  if (verb == "x" || verb == "X") return Hexadecimal(value, precision);
  if (verb == "f" || verb == "F") return Rounded(value, std::chars_format::fixed, or_default);
  if (verb == "e" || verb == "E") return Rounded(value, std::chars_format::scientific, or_default);
  return precision ? Rounded(value, std::chars_format::general, *precision)
                   : gotext::ShortestFloat(value);
}

}  // namespace

std::string IntegerText(Integer value, std::string_view verb, const Flags& flags) {
  const int base = verb == "b"                  ? 2
                   : verb == "o" || verb == "O" ? 8
                   : verb == "x" || verb == "X" ? 16
                                                : 10;
  const bool sign = value.negative || flags.plus || flags.space;
  std::int64_t least = 0;
  if (flags.precision) {
    least = *flags.precision;
    if (least == 0 && value.magnitude == 0) return {};
  } else if (flags.zero && !flags.minus) {
    least = flags.width.value_or(0) - (sign ? 1 : 0);
  }
  std::string text = InBase(value.magnitude, base);
  FillWithZeros(text, least);
  if (flags.sharp && base == 2) text.insert(0, "0b");
  if (flags.sharp && base == 8 && text[0] != '0') text.insert(0, "0");
  if (flags.sharp && base == 16) text.insert(0, "0x");
  if (verb == "O") text.insert(0, "0o");
  if (verb == "X") text = base::ToUpper(text);
  if (sign) text.insert(0, value.negative ? "-" : flags.plus ? "+" : " ");
  return text;
}

std::string CodePointText(std::uint64_t value, std::size_t digits, bool with_character) {
  std::string text = InBase(value, 16);
  text = base::ToUpper(text);
  FillWithZeros(text, static_cast<std::int64_t>(digits));
  text.insert(0, "U+");
  if (!with_character || value > gotext::kLastRune) return text;
  const auto rune = static_cast<char32_t>(value);
  if (gotext::IsPrintable(rune)) text += " '" + gotext::EncodeRune(rune) + "'";
  return text;
}

std::string RealText(double value, std::string_view verb, const Flags& flags) {
  if (std::isnan(value)) return "+NaN";
  const std::string sign = std::signbit(value) ? "-" : "+";
  if (std::isinf(value)) return sign + "Inf";
  std::string text = Digits(std::abs(value), verb, flags.precision);
  if (flags.sharp && verb != "b") {
    const bool hexadecimal = verb == "x" || verb == "X";
    const bool counted = verb == "v" || verb == "g" || verb == "G" || verb == "x";
    text = WithPoint(std::move(text), hexadecimal ? "p" : "e",
                     counted ? flags.precision.value_or(kDefaultPrecision) : 0);
  }
  if (verb == "G" || verb == "E" || verb == "X") text = base::ToUpper(text);
  return sign + text;
}

}  // namespace swarm::templates
