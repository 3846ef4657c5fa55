// The names that a user may give to a node.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>

namespace swarm::base {

inline constexpr const char* kNodeNameRule =
    "a node's name has up to 63 letters, digits and the characters - _ . and begins with a letter "
    "or a digit";

inline bool IsNodeName(std::string_view name) {
  constexpr std::size_t kMaxNameLength = 63;
  const auto is_alphanumeric = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
  };
  return !name.empty() && name.size() <= kMaxNameLength && is_alphanumeric(name.front()) &&
         std::ranges::all_of(
             name, [&](char c) { return is_alphanumeric(c) || c == '-' || c == '_' || c == '.'; });
}

}  // namespace swarm::base
