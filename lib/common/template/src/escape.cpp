#include "escape.h"

#include <fmt/core.h>

#include "gotext/gotext.h"
#include "gotext/runes.h"

namespace swarm::templates {

std::string EscapeHtml(std::string_view text) {
  std::string out;
  for (const char c : text) {
    switch (c) {
      case '\0':
        out += "\uFFFD";
        break;
      case '"':
        out += "&#34;";
        break;
      case '\'':
        out += "&#39;";
        break;
      case '&':
        out += "&amp;";
        break;
      case '<':
        out += "&lt;";
        break;
      case '>':
        out += "&gt;";
        break;
      default:
        out += c;
    }
  }
  return out;
}

std::string EscapeJavaScript(std::string_view text) {
  constexpr std::string_view kBackslashEscaped = "\\'\"";
  constexpr std::string_view kUnicodeEscaped = "<>&=";
  std::string out;
  while (!text.empty()) {
    const std::string_view rune = gotext::FirstRune(text);
    const char32_t value = gotext::DecodeRune(rune);
    text.remove_prefix(rune.size());
    if (kBackslashEscaped.contains(rune)) {
      out += '\\';
      out += rune;
    } else if (value < ' ' || kUnicodeEscaped.contains(rune) ||
               (value >= 0x80 && !gotext::IsPrintable(value))) {
      out += fmt::format("\\u{:04X}", static_cast<unsigned>(value));
    } else {
      out += rune;
    }
  }
  return out;
}

std::string EscapeQuery(std::string_view text) {
  std::string out;
  for (const char c : text) {
    const bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                       c == '-' || c == '_' || c == '.' || c == '~';
    if (plain) {
      out += c;
    } else {
      out += c == ' ' ? "+" : fmt::format("%{:02X}", static_cast<unsigned char>(c));
    }
  }
  return out;
}

}  // namespace swarm::templates
