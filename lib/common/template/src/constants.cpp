#include "constants.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <cstdlib>
#include <utility>

#include "bad.h"
#include "gotext/gotext.h"
#include "gotext/runes.h"

namespace swarm::templates {
namespace {

Status BadSyntax() { return Bad("invalid syntax"); }

bool IsDigit(char c) { return c >= '0' && c <= '9'; }
char Lower(char c) { return static_cast<char>(c | 0x20); }
bool IsHexDigit(char c) { return IsDigit(c) || (Lower(c) >= 'a' && Lower(c) <= 'f'); }

struct Character {
  char32_t value = 0;
  bool is_byte = false;  // written as \xff or \377, not as a character

  std::string Encoded() const {
    return is_byte ? std::string(1, static_cast<char>(value)) : gotext::EncodeRune(value);
  }
};

// Takes the digits of \xff, \377, \u00e9 or \U0001F600; `rest` begins behind the backslash.
Result<Character> TakeNumericEscape(std::string_view& rest) {
  const char kind = rest.front();
  const bool octal = kind >= '0' && kind <= '7';
  const bool byte = octal || kind == 'x';
  const std::size_t length = octal ? 3 : kind == 'x' ? 2 : kind == 'u' ? 4 : kind == 'U' ? 8 : 0;
  if (!octal) rest.remove_prefix(1);
  if (length == 0 || rest.size() < length) return BadSyntax();
  std::uint32_t value = 0;
  const auto read = std::from_chars(rest.data(), rest.data() + length, value, octal ? 8 : 16);
  const bool surrogate = !byte && value >= 0xd800 && value < 0xe000;
  if (read.ec != std::errc() || read.ptr != rest.data() + length || surrogate ||
      value > (byte ? 0xff : gotext::kLastRune)) {
    return BadSyntax();
  }
  rest.remove_prefix(length);
  return Character{value, byte};
}

// Consumes one character, or one escape sequence, of a text that is enclosed in `quote`.
Result<Character> TakeCharacter(std::string_view& rest, char quote) {
  constexpr std::string_view kNames = "abfnrtv\\";
  constexpr std::string_view kEscapedValues = "\a\b\f\n\r\t\v\\";
  if (rest.empty() || rest.front() == quote) return BadSyntax();
  if (rest.front() != '\\') {
    const std::string_view rune = gotext::FirstRune(rest);
    rest.remove_prefix(rune.size());
    return Character{gotext::DecodeRune(rune), false};
  }
  rest.remove_prefix(1);
  if (rest.empty()) return BadSyntax();
  const char c = rest.front();
  const std::size_t named = kNames.find(c);
  if (c != quote && named == kNames.npos) return TakeNumericEscape(rest);
  rest.remove_prefix(1);
  return Character{static_cast<char32_t>(c == quote ? c : kEscapedValues[named]), false};
}

// Underscores may stand between digits, and between a base's prefix and a digit.
bool UnderscoresAreGood(std::string_view text) {
  if (!text.empty() && (text.front() == '+' || text.front() == '-')) text.remove_prefix(1);
  bool hexadecimal = false;
  bool after_digit = false;
  if (text.size() >= 2 && text[0] == '0' && std::string_view("box").find(Lower(text[1])) < 3) {
    hexadecimal = Lower(text[1]) == 'x';
    after_digit = true;
    text.remove_prefix(2);
  }
  bool after_underscore = false;
  for (const char c : text) {
    const bool digit = IsDigit(c) || (hexadecimal && IsHexDigit(c));
    if (c == '_' ? !after_digit : !digit && after_underscore) return false;
    after_underscore = c == '_';
    after_digit = digit;
  }
  return !after_underscore;
}

struct Parts {
  bool negative = false;
  bool has_sign = false;
  std::string digits;  // without underscores
};

std::optional<Parts> SplitNumber(std::string_view text) {
  if (!UnderscoresAreGood(text)) return std::nullopt;
  Parts out;
  out.has_sign = !text.empty() && (text.front() == '+' || text.front() == '-');
  out.negative = out.has_sign && text.front() == '-';
  if (out.has_sign) text.remove_prefix(1);
  out.digits = text;
  std::erase(out.digits, '_');
  return out;
}

std::optional<std::uint64_t> ReadUnsigned(std::string_view digits) {
  int base = 10;
  if (digits.size() > 1 && digits[0] == '0') {
    const char kind = Lower(digits[1]);
    base = kind == 'x' ? 16 : kind == 'b' ? 2 : 8;
    digits.remove_prefix(base != 8 || kind == 'o' ? 2 : 1);
  }
  std::uint64_t value = 0;
  const char* end = digits.data() + digits.size();
  const auto read = std::from_chars(digits.data(), end, value, base);
  if (read.ec != std::errc() || read.ptr != end) return std::nullopt;
  return value;
}

std::optional<double> ReadReal(std::string_view text) {
  const auto parts = SplitNumber(text);
  if (!parts || parts->digits.empty()) return std::nullopt;
  std::string_view digits = parts->digits;
  const bool hexadecimal = digits.size() > 2 && digits[0] == '0' && Lower(digits[1]) == 'x';
  if (hexadecimal) {
    if (digits.find_first_of("pP") == digits.npos) return std::nullopt;
    digits.remove_prefix(2);
  }
  if (!IsHexDigit(digits.front()) && digits.front() != '.') return std::nullopt;
  double value = 0;
  const char* end = digits.data() + digits.size();
  const auto read = std::from_chars(
      digits.data(), end, value, hexadecimal ? std::chars_format::hex : std::chars_format::general);
  if (read.ptr != end || read.ec == std::errc::invalid_argument) return std::nullopt;
  if (read.ec == std::errc::result_out_of_range) {
    // An underflow counts as 0, but an overflow is an error.
    value = std::strtod(parts->digits.c_str(), nullptr);
    if (value > 1) return std::nullopt;
  }
  return parts->negative ? -value : value;
}

bool IsHexInteger(std::string_view text) {
  return text.size() > 2 && text[0] == '0' && Lower(text[1]) == 'x' &&
         text.find_first_of("pP") == text.npos;
}

}  // namespace

Result<std::string> ReadQuoted(std::string_view quoted) {
  const char quote = quoted.front();
  std::string_view rest = quoted.substr(1, quoted.size() - 2);
  std::string out;
  if (quote == '`') {
    out = rest;
    std::erase(out, '\r');
    return out;
  }
  while (!rest.empty()) {
    SWARM_ASSIGN_OR_RETURN(const Character next, TakeCharacter(rest, quote));
    out += next.Encoded();
  }
  return out;
}

Result<Value> ReadCharacter(std::string_view quoted) {
  std::string_view rest = quoted.substr(1);
  SWARM_ASSIGN_OR_RETURN(const Character character, TakeCharacter(rest, '\''));
  if (rest != "'") return Bad("malformed character constant: " + std::string(quoted));
  return Value{static_cast<std::int64_t>(character.value)};
}

Result<std::optional<Value>> ReadNumber(std::string_view text) {
  if (text.ends_with('i')) {
    const auto imaginary = ReadReal(text.substr(0, text.size() - 1));
    if (imaginary) return std::optional(Value{Value::Complex(0, *imaginary)});
  }
  const bool looks_real = text.find_first_of(".eEpP") != text.npos;
  const auto parts = SplitNumber(text);
  const auto whole = parts ? ReadUnsigned(parts->digits) : std::nullopt;
  constexpr std::uint64_t kSignBit = std::uint64_t{1} << 63;
  if (whole && (*whole < kSignBit || (parts->negative && *whole == kSignBit))) {
    const auto value = static_cast<std::int64_t>(parts->negative ? 0 - *whole : *whole);
    // Go mistakes the E in -0x1E for an exponent and yields a float, so do the same.
    if (looks_real && !IsHexInteger(text)) return std::optional(Value{static_cast<double>(value)});
    return std::optional(Value{value});
  }
  if (whole && !parts->has_sign) return std::optional<Value>();
  const auto real = ReadReal(text);
  if (!real) return Bad("illegal number syntax: " + gotext::Quote(text));
  if (!looks_real) return Bad("integer overflow: " + gotext::Quote(text));
  return std::optional(Value{*real});
}

Result<Value> ReadComplex(std::string_view text) {
  std::size_t sign = text.size() - 1;
  const auto is_sign = [text](std::size_t at) {
    return (text[at] == '+' || text[at] == '-') &&
           std::string_view("ep").find(Lower(text[at - 1])) > 1;
  };
  while (sign > 1 && !is_sign(sign)) --sign;
  const auto real = ReadReal(text.substr(0, sign));
  const auto imaginary = ReadReal(text.substr(sign, text.size() - sign - 1));
  if (!real || !imaginary) return Bad("syntax error scanning complex number");
  return Value{Value::Complex(*real, *imaginary)};
}

}  // namespace swarm::templates
