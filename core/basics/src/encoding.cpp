#include "base/encoding.h"

#include <absl/strings/escaping.h>

#include <algorithm>
#include <charconv>

#include "absl_view.h"

namespace swarm::base {

std::string EncodeBase64(std::string_view bytes) { return absl::Base64Escape(AbslView(bytes)); }

std::string EncodeBase64Url(std::string_view bytes) {
  std::string out = absl::WebSafeBase64Escape(AbslView(bytes));
  return out.append((4 - out.size() % 4) % 4, '=');
}

std::optional<std::string> DecodeBase64(std::string_view text) {
  std::string digits(text);
  std::erase_if(digits, [](char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; });
  std::string out;
  // Abseil also accepts missing padding, dots as padding, and stray bits in the last digit.
  if (!absl::Base64Unescape(digits, &out) || EncodeBase64(out) != digits) return std::nullopt;
  return out;
}

std::optional<std::string> DecodeAnyBase64(std::string_view text) {
  while (text.ends_with('=')) text.remove_suffix(1);
  std::string digits(text);
  std::ranges::replace(digits, '-', '+');
  std::ranges::replace(digits, '_', '/');
  std::string out;
  if (!absl::Base64Unescape(digits, &out)) return std::nullopt;
  return out;
}

std::string EncodeHex(std::string_view bytes) { return absl::BytesToHexString(AbslView(bytes)); }

std::string FormatHex(std::uint64_t number, int width) {
  char digits[16];
  char* const end = std::to_chars(digits, digits + sizeof digits, number, 16).ptr;
  return std::string(std::max<std::ptrdiff_t>(width - (end - digits), 0), '0').append(digits, end);
}

std::optional<std::uint64_t> ParseHex(std::string_view digits) {
  std::uint64_t number = 0;
  const char* const last = digits.data() + digits.size();
  const auto [end, error] = std::from_chars(digits.data(), last, number, 16);
  if (error != std::errc() || end != last) return std::nullopt;
  return number;
}

}  // namespace swarm::base
