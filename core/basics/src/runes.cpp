#include "gotext/runes.h"

#include <algorithm>
#include <array>
#include <boost/locale/utf.hpp>
#include <iterator>
#include <utility>

namespace swarm::gotext {
namespace {

using Utf8 = boost::locale::utf::utf_traits<char>;

// Returns the length of the UTF-8 sequence at the start of `text`, or 0 if it is invalid.
std::size_t Utf8Length(std::string_view text) {
  auto end = text.begin();
  if (Utf8::decode(end, text.end()) > kLastRune) return 0;
  return static_cast<std::size_t>(end - text.begin());
}

}  // namespace

std::size_t ValidUtf8Length(std::string_view text) {
  std::size_t end = 0;
  while (const std::size_t length = Utf8Length(text.substr(end))) end += length;
  return end;
}

bool IsUtf8(std::string_view text) { return ValidUtf8Length(text) == text.size(); }

std::string_view FirstRune(std::string_view text) {
  return text.empty() ? text : text.substr(0, std::max<std::size_t>(Utf8Length(text), 1));
}

std::string_view FirstRunes(std::string_view text, std::size_t count) {
  std::size_t end = 0;
  for (; count > 0 && end < text.size(); --count) end += FirstRune(text.substr(end)).size();
  return text.substr(0, end);
}

std::size_t CountRunes(std::string_view text) {
  std::size_t count = 0;
  for (; !text.empty(); ++count) text.remove_prefix(FirstRune(text).size());
  return count;
}

char32_t DecodeRune(std::string_view rune) {
  auto end = rune.begin();
  const char32_t decoded = Utf8::decode(end, rune.end());
  return decoded <= kLastRune && end == rune.end() ? decoded : kReplacement;
}

std::string EncodeRune(char32_t rune) {
  std::string out;
  Utf8::encode(boost::locale::utf::is_valid_codepoint(rune) ? rune : kReplacement,
               std::back_inserter(out));
  return out;
}

bool IsPrintable(char32_t rune) {
  constexpr std::array<std::pair<char32_t, char32_t>, 18> kUnprintableRanges = {
      {{0x0, 0x1f},
       {0x7f, 0xa0},
       {0xad, 0xad},
       {0x600, 0x605},
       {0x61c, 0x61c},
       {0x6dd, 0x6dd},
       {0x70f, 0x70f},
       {0x1680, 0x1680},
       {0x180e, 0x180e},
       {0x2000, 0x200f},
       {0x2028, 0x202f},
       {0x205f, 0x206f},
       {0x3000, 0x3000},
       {0xd800, 0xf8ff},
       {0xfeff, 0xfeff},
       {0xfff0, 0xfffb},
       {0xfffe, 0xffff},
       {0xe0000, 0x10ffff}}};
  return rune <= kLastRune &&
         std::none_of(kUnprintableRanges.begin(), kUnprintableRanges.end(),
                      [rune](const auto& r) { return rune >= r.first && rune <= r.second; });
}

}  // namespace swarm::gotext
