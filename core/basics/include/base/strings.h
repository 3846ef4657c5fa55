// Operations on ASCII text. Non-ASCII bytes are never letters or white space, whatever the locale.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace swarm::base {

std::string ToLower(std::string_view text);
std::string ToUpper(std::string_view text);
bool EqualsIgnoreCase(std::string_view a, std::string_view b);

// Returns the part of `text` without white space (" \t\n\v\f\r") at its ends.
std::string_view Trim(std::string_view text);

// Returns all parts between separators, including empty parts. An empty text has one part.
std::vector<std::string> Split(std::string_view text, char separator);
// Returns the parts that are not empty. Each character of `separators` is a separator.
std::vector<std::string> SplitNonEmpty(std::string_view text, std::string_view separators);

// Joins any range of strings or string views.
template <class Range = std::vector<std::string>>
std::string Join(const Range& parts, std::string_view separator) {
  std::string out;
  std::string_view before;
  for (const auto& part : parts) {
    out.append(before).append(part);
    before = separator;
  }
  return out;
}

// Counts the insertions, deletions, replacements and swaps of neighbours that turn `a` into `b`.
std::size_t EditDistance(std::string_view a, std::string_view b);

}  // namespace swarm::base
