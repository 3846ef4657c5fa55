#include "output/output.h"

#include <algorithm>

#include "gotext/gotext.h"
#include "gotext/runes.h"

namespace swarm::ctl {
namespace {

bool NeedsEscape(std::string_view rune) {
  const char32_t c = gotext::DecodeRune(rune);
  const bool control = c < 0x20 || (c >= 0x7f && c <= 0x9f);
  // Unicode's line and paragraph separators, and its bidirectional embeddings, overrides and
  // isolates.
  const bool layout = (c >= 0x2028 && c <= 0x202e) || (c >= 0x2066 && c <= 0x2069);
  return control || layout || (c == gotext::kReplacement && rune.size() == 1);
}

}  // namespace

std::string Escaped(std::string_view text, std::string_view keep) {
  std::string out;
  out.reserve(text.size());
  for (;;) {
    const auto special = std::ranges::find_if(text, [](char c) { return c < ' ' || c > '~'; });
    out.append(text.begin(), special);
    text = std::string_view(special, text.end());
    if (text.empty()) return out;
    const std::string_view rune = gotext::FirstRune(text);
    text.remove_prefix(rune.size());
    if (keep.find(rune) != std::string_view::npos || !NeedsEscape(rune)) {
      out += rune;
    } else if (rune == "\x7f") {
      out += "\\u007f";  // JSON may contain a raw DEL, and has no escape \x7f.
    } else {
      const std::string quoted = gotext::QuoteAsAscii(rune);
      out.append(quoted, 1, quoted.size() - 2);
    }
  }
}

}  // namespace swarm::ctl
