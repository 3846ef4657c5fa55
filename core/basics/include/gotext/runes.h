// Text as a sequence of Unicode characters, the way Go reads it: a byte that is no UTF-8 counts as
// one character of its own.
// Threading: [any]; pure functions.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace swarm::gotext {

inline constexpr char32_t kReplacement = 0xfffd;
inline constexpr char32_t kLastRune = 0x10ffff;

// utf8.ValidString.
bool IsUtf8(std::string_view text);
// The bytes of the first character; empty for an empty text.
std::string_view FirstRune(std::string_view text);
// The beginning of `text` that has at most `count` characters.
std::string_view FirstRunes(std::string_view text, std::size_t count);
std::size_t CountRunes(std::string_view text);

// kReplacement for what is no UTF-8, respectively no character.
char32_t DecodeRune(std::string_view rune);
std::string EncodeRune(char32_t rune);

// Whether it is shown as it is: neither a control or format character nor a space other than " ".
// Characters that Unicode may assign some day count as printable.
bool IsPrintable(char32_t rune);

}  // namespace swarm::gotext
