#include "compose/scalars.h"

#include <charconv>

#include "base/strings.h"
#include "gotext/gotext.h"

namespace swarm::ctl::compose {
namespace {

template <class Number, class... Base>
std::optional<Number> FromChars(std::string_view text, Base... base) {
  Number value{};
  const char* end = text.data() + text.size();
  const auto [rest, error] = std::from_chars(text.data(), end, value, base...);
  return error == std::errc() && rest == end ? std::optional(value) : std::nullopt;
}

// Parses an integer whose prefix (0x, 0o, 0b or 0) selects its base. `digits` must be in lower
// case, without a sign and without underscores.
std::optional<std::uint64_t> ParseWithPrefix(std::string_view digits) {
  if (digits.starts_with("0x")) return FromChars<std::uint64_t>(digits.substr(2), 16);
  if (digits.starts_with("0o")) return FromChars<std::uint64_t>(digits.substr(2), 8);
  if (digits.starts_with("0b")) return FromChars<std::uint64_t>(digits.substr(2), 2);
  return FromChars<std::uint64_t>(digits, digits.starts_with('0') ? 8 : 10);
}

}  // namespace

std::optional<std::string> ResolvePlain(std::string_view text) {
  if (text == "true" || text == "True" || text == "TRUE") return "true";
  if (text == "false" || text == "False" || text == "FALSE") return "false";
  if (text.substr(0, 1).find_first_of("+-.0123456789") != 0) return std::nullopt;
  const bool negative = text[0] == '-';
  std::string digits = base::ToLower(text.substr(negative || text[0] == '+' ? 1 : 0));
  std::erase(digits, '_');
  if (digits.find_first_of(".0123456789") != 0) return std::nullopt;
  if (const auto whole = ParseWithPrefix(digits)) {
    return (negative && *whole != 0 ? "-" : "") + std::to_string(*whole);
  }
  const auto real = FromChars<double>(digits);
  if (!real) return std::nullopt;
  return gotext::ShortestFloat(negative ? -*real : *real);
}

std::optional<bool> ParseBoolean(std::string_view text) {
  for (const char* word : {"true", "yes", "y", "on"}) {
    if (base::EqualsIgnoreCase(text, word)) return true;
  }
  for (const char* word : {"false", "no", "n", "off"}) {
    if (base::EqualsIgnoreCase(text, word)) return false;
  }
  return std::nullopt;
}

std::optional<std::int64_t> ParseInteger(std::string_view text, int base) {
  if (text.starts_with('+') && !text.starts_with("+-")) text.remove_prefix(1);
  return FromChars<std::int64_t>(text, base);
}

}  // namespace swarm::ctl::compose
