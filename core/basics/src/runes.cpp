#include "gotext/runes.h"

#include <algorithm>
#include <array>
#include <utility>

namespace swarm::gotext {
namespace {

// Returns the length of the UTF-8 sequence at the start of `text`, or 0 if it is invalid.
std::size_t Utf8Length(std::string_view text) {
  const auto byte = [&text](std::size_t i) { return static_cast<unsigned char>(text[i]); };
  const unsigned char lead = byte(0);
  const std::size_t length = lead < 0x80   ? 1
                             : lead < 0xc2 ? 0
                             : lead < 0xe0 ? 2
                             : lead < 0xf0 ? 3
                             : lead < 0xf5 ? 4
                                           : 0;
  if (length == 0 || text.size() < length) return 0;
  for (std::size_t i = 1; i < length; ++i) {
    if ((byte(i) & 0xc0) != 0x80) return 0;
  }
  const bool bad =
      length > 1 && ((lead == 0xe0 && byte(1) < 0xa0) || (lead == 0xed && byte(1) >= 0xa0) ||
                     (lead == 0xf0 && byte(1) < 0x90) || (lead == 0xf4 && byte(1) >= 0x90));
  return bad ? 0 : length;
}

}  // namespace

bool IsUtf8(std::string_view text) {
  while (!text.empty()) {
    const std::size_t length = Utf8Length(text);
    if (length == 0) return false;
    text.remove_prefix(length);
  }
  return true;
}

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
  if (rune.empty() || Utf8Length(rune) != rune.size()) return kReplacement;
  const auto lead = static_cast<unsigned char>(rune[0]);
  if (rune.size() == 1) return lead;
  char32_t out = lead & (0x7fU >> rune.size());
  for (const char c : rune.substr(1)) out = (out << 6) | (static_cast<unsigned char>(c) & 0x3fU);
  return out;
}

std::string EncodeRune(char32_t rune) {
  if (rune > kLastRune || (rune >= 0xd800 && rune < 0xe000)) rune = kReplacement;
  if (rune < 0x80) return {static_cast<char>(rune)};
  const auto tail = [rune](int shift) {
    return static_cast<char>(0x80 | ((rune >> shift) & 0x3f));
  };
  if (rune < 0x800) return {static_cast<char>(0xc0 | (rune >> 6)), tail(0)};
  if (rune < 0x10000) return {static_cast<char>(0xe0 | (rune >> 12)), tail(6), tail(0)};
  return {static_cast<char>(0xf0 | (rune >> 18)), tail(12), tail(6), tail(0)};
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
