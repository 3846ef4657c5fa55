#include "text/utf8.h"

#include <algorithm>

#include "gotext/runes.h"

namespace swarm::text {
namespace {

// Whether `rune`, a result of gotext::FirstRune, is an invalid byte. An invalid byte decodes as
// U+FFFD. So does a real U+FFFD, but that has three bytes.
bool IsBroken(std::string_view rune) {
  return rune.size() == 1 && gotext::DecodeRune(rune) == gotext::kReplacement;
}

bool IsAscii(char c) { return static_cast<unsigned char>(c) < 0x80; }

}  // namespace

bool IsUtf8(std::string_view text) {
  // Most texts are pure ASCII.
  if (std::all_of(text.begin(), text.end(), IsAscii)) return true;
  while (!text.empty()) {
    const std::string_view rune = gotext::FirstRune(text);
    if (IsBroken(rune)) return false;
    text.remove_prefix(rune.size());
  }
  return true;
}

std::string Repaired(std::string_view text) {
  std::string out;
  bool after_broken = false;
  while (!text.empty()) {
    const std::string_view rune = gotext::FirstRune(text);
    const bool broken = IsBroken(rune);
    if (!broken) {
      out += rune;
    } else if (!after_broken) {
      out += gotext::EncodeRune(gotext::kReplacement);
    }
    after_broken = broken;
    text.remove_prefix(rune.size());
  }
  return out;
}

}  // namespace swarm::text
