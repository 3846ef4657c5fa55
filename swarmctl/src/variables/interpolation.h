// ${NAME} in Compose files and in env files.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "swarm/status.h"

namespace swarm::ctl::variables {

// Returns the value of a variable, or nothing if it is not set.
using Lookup = std::function<std::optional<std::string>(const std::string& name)>;

// The most bytes that the values of variables may add to one project. A few lines that each use the
// line before them twice would otherwise fill the memory.
inline constexpr std::size_t kMaxExpandedBytes = std::size_t{64} << 20;
// The most levels of ${A:-${B:-...}}.
inline constexpr int kMaxNesting = 32;

// The names of the variables that some texts have asked for.
struct Lookups {
  std::set<std::string> given;    // with a value that is neither empty nor their default
  std::set<std::string> lacking;  // not set
  std::set<std::string> blank;    // not set, and no default has given it a text
  std::set<std::string> unset;    // not set, and without a default
};

// The state that all interpolations of one project share.
struct Expansion {
  // The lookups since the caller last took them.
  Lookups recent;
  // The number of variables that env files have named.
  std::size_t statements = 0;
  // The variables that were used without a default and are not set. The caller warns of them.
  std::set<std::string> unset;
  // The size of all values that were looked up.
  std::size_t bytes = 0;
};

// Replaces $NAME, ${NAME}, ${NAME:-default}, ${NAME-default}, ${NAME:?error}, ${NAME?error},
// ${NAME:+other} and ${NAME+other}. $$ stands for $, and a $ before anything else is text. An error
// does not include the position in the file.
Result<std::string> Interpolate(std::string_view text, const Lookup& lookup, Expansion* expansion);

// Calls `lookup` and counts the value against kMaxExpandedBytes.
Result<std::optional<std::string>> LookUp(const std::string& name, const Lookup& lookup,
                                          Expansion* expansion);

// What a text says about a variable that it uses.
struct Mention {
  bool required = false;      // ${NAME:?error}
  std::string default_value;  // ${NAME:-default}
  std::string if_set;         // ${NAME:+other}
};
// Adds the variables that the text uses, also inside other expressions. It skips what is malformed.
void AddMentions(std::string_view text, std::map<std::string, Mention>* mentions);

// Returns the text that Interpolate turns into `value`.
std::string EscapeDollars(std::string_view value);

}  // namespace swarm::ctl::variables
