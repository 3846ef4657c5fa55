// Quotes words of commands that a message suggests. Threading: [any]; pure functions.
#pragma once

#include <string>
#include <string_view>

#include "base/strings.h"

namespace swarm::base {

inline std::string ShellWord(const std::string& word) {
  constexpr std::string_view kPlain =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./:=,@%+";
  if (!word.empty() && word.find_first_not_of(kPlain) == std::string::npos) return word;
  return "'" + Join(Split(word, '\''), "'\\''") + "'";
}

}  // namespace swarm::base
