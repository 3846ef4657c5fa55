// Reads text as a sequence of Unicode characters (runes), as Go does: a byte that is not valid
// UTF-8 counts as one character.
// Threading: [any]; pure functions.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace swarm::gotext {

inline constexpr char32_t kReplacement = 0xfffd;
inline constexpr char32_t kLastRune = 0x10ffff;

// Returns whether the text is valid UTF-8, like Go's utf8.ValidString.
bool IsUtf8(std::string_view text);
// Returns the number of bytes before the first one that is not valid UTF-8.
std::size_t ValidUtf8Length(std::string_view text);
// Returns the bytes of the first character, or "" for an empty text.
std::string_view FirstRune(std::string_view text);
// Returns the first `count` characters of `text`, or all if it has fewer.
std::string_view FirstRunes(std::string_view text, std::size_t count);
std::size_t CountRunes(std::string_view text);

// DecodeRune yields kReplacement for invalid UTF-8, and EncodeRune encodes it for an invalid
// character.
char32_t DecodeRune(std::string_view rune);
std::string EncodeRune(char32_t rune);

// Returns whether the character is printable: not a control or format character, and not a space
// other than " ". Most unassigned characters count as printable.
bool IsPrintable(char32_t rune);

}  // namespace swarm::gotext
