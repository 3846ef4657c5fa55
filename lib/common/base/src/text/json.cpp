#include "text/json.h"

#include <algorithm>
#include <array>

#include "base/encoding.h"
#include "base/time_text.h"
#include "gotext/runes.h"
#include "text/utf8.h"

namespace swarm::text {
namespace {

// Whether each byte is written unescaped. A table is used, because this test dominates the time for
// writing long lists.
constexpr auto kPlain = [] {
  std::array<bool, 256> plain{};
  for (std::size_t c = ' '; c < 0x7f; ++c) plain[c] = c != '"' && c != '\\' && c != '<' && c != '>';
  return plain;
}();

// Removes and returns the leading run of plain bytes, or of other bytes if `plain` is false.
std::string_view TakeRun(std::string_view& text, bool plain) {
  std::size_t size = 0;
  while (size < text.size() && kPlain[static_cast<unsigned char>(text[size])] == plain) ++size;
  const std::string_view run = text.substr(0, size);
  text.remove_prefix(size);
  return run;
}

// Returns whether the character is invisible, or controls how the text around it is shown.
bool IsHidden(char32_t c) {
  struct Range {
    char32_t first, last;
  };
  constexpr Range kRanges[] = {{0x7f, 0x9f},     {0xad, 0xad},     {0x600, 0x603},
                               {0x6dd, 0x6dd},   {0x70f, 0x70f},   {0x17b4, 0x17b5},
                               {0x200b, 0x200f}, {0x2028, 0x202e}, {0x2060, 0x2064},
                               {0x206a, 0x206f}, {0xfeff, 0xfeff}, {0xfff9, 0xfffb}};
  return std::ranges::any_of(kRanges, [c](const Range& r) { return c >= r.first && c <= r.last; });
}

void AppendRune(std::string_view rune, std::string& out) {
  const char32_t c = gotext::DecodeRune(rune);
  constexpr std::u32string_view kNamed = U"\"\\\b\f\n\r\t";
  if (const std::size_t at = kNamed.find(c); at != kNamed.npos) {
    out += {'\\', R"("\bfnrt)"[at]};
  } else if (c >= ' ' && c != '<' && c != '>' && !IsHidden(c)) {
    out += rune;
  } else {
    out += "\\u" + base::FormatHex(c, 4);
  }
}

}  // namespace

void AppendString(std::string_view text, std::string& out) {
  out += '"';
  for (out += TakeRun(text, true); !text.empty(); out += TakeRun(text, true)) {
    const std::string repaired = Repaired(TakeRun(text, false));
    for (std::string_view rest = repaired; !rest.empty();) {
      const std::string_view rune = gotext::FirstRune(rest);
      AppendRune(rune, out);
      rest.remove_prefix(rune.size());
    }
  }
  out += '"';
}

bool AppendTime(std::int64_t seconds, std::int32_t nanos, std::string& out) {
  if (!base::IsWritableTime(seconds, nanos)) return false;
  out += '"';
  base::AppendTimeText(seconds, nanos, base::Fraction::kThousands, out);
  out += '"';
  return true;
}

}  // namespace swarm::text
