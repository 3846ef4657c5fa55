#include <charconv>
#include <cmath>
#include <cstdint>

#include "base/encoding.h"
#include "gotext/gotext.h"
#include "gotext/runes.h"

namespace swarm::gotext {
namespace {

void AppendHex(char kind, int digits, std::uint32_t value, std::string& out) {
  out += '\\';
  out += kind;
  out += base::FormatHex(value, digits);
}

// `quote`: the one that the text stands in.
void AppendEscaped(std::string_view rune, char quote, bool ascii, std::string& out) {
  constexpr std::string_view kNamed = "\a\b\f\n\r\t\v";
  constexpr std::string_view kNames = "abfnrtv";
  const char32_t value = DecodeRune(rune);
  if (value == kReplacement && rune.size() == 1) {
    AppendHex('x', 2, static_cast<unsigned char>(rune[0]), out);
  } else if (rune[0] == quote || rune[0] == '\\') {
    out += '\\';
    out += rune;
  } else if (IsPrintable(value) && (value < 0x80 || !ascii)) {
    out += rune;
  } else if (const auto at = kNamed.find(rune[0]); at != std::string_view::npos) {
    out += '\\';
    out += kNames[at];
  } else if (value < 0x80) {
    AppendHex('x', 2, value, out);
  } else if (value < 0x10000) {
    AppendHex('u', 4, value, out);
  } else {
    AppendHex('U', 8, value, out);
  }
}

std::string QuotedWith(char quote, std::string_view text, bool ascii) {
  std::string out(1, quote);
  while (!text.empty()) {
    const std::string_view rune = FirstRune(text);
    AppendEscaped(rune, quote, ascii, out);
    text.remove_prefix(rune.size());
  }
  return out + quote;
}

}  // namespace

std::string Quote(std::string_view text) { return QuotedWith('"', text, false); }

std::string QuoteAsAscii(std::string_view text) { return QuotedWith('"', text, true); }

std::string QuoteRune(char32_t rune, bool ascii) {
  return QuotedWith('\'', EncodeRune(rune), ascii);
}

std::string ShortestFloat(double value) {
  if (std::isnan(value)) return "NaN";
  if (std::isinf(value)) return value > 0 ? "+Inf" : "-Inf";
  char digits[40];
  // The exponent decides the form; the C library knows another rule.
  const auto end =
      std::to_chars(digits, digits + sizeof digits, value, std::chars_format::scientific);
  const std::string_view scientific(digits, static_cast<std::size_t>(end.ptr - digits));
  const auto e = scientific.find('e');
  int exponent = 0;
  const char* from = scientific.data() + e + 1 + (scientific[e + 1] == '+' ? 1 : 0);
  std::from_chars(from, end.ptr, exponent);
  if (exponent < -4 || exponent >= 6) return std::string(scientific);
  char fixed[64];
  const auto done = std::to_chars(fixed, fixed + sizeof fixed, value, std::chars_format::fixed);
  return std::string(fixed, done.ptr);
}

}  // namespace swarm::gotext
