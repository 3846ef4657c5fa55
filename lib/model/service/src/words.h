#pragma once

#include <string>
#include <vector>

#include "base/strings.h"

namespace swarm::option {

// Returns "a, b or c". `words` must not be empty.
inline std::string Alternatives(std::vector<std::string> words) {
  const std::string last = words.back();
  words.pop_back();
  return words.empty() ? last : base::Join(words, ", ") + " or " + last;
}

}  // namespace swarm::option
