// Numbers as Go's fmt writes them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace swarm::templates {

// The flags, width and precision between "%" and the verb.
struct Flags {
  std::optional<std::int64_t> width;
  std::optional<std::int64_t> precision;
  bool minus = false;
  bool plus = false;
  bool sharp = false;
  bool space = false;
  bool zero = false;
  bool names = false;   // the verb is %+v, which prints the names of fields
  bool syntax = false;  // the verb is %#v, which prints Go's syntax
};

struct Integer {
  std::uint64_t magnitude = 0;
  bool negative = false;
};

// Returns the number with its sign, prefix and leading zeros, but not padded with spaces. `verb` is
// one of b d o O x X.
std::string IntegerText(Integer value, std::string_view verb, const Flags& flags);
// Returns a text such as "U+0061". If `with_character` is true and the character can be shown, the
// text is "U+0061 'a'".
std::string CodePointText(std::uint64_t value, std::size_t digits, bool with_character);
// Formats a floating-point number, always with a sign. `verb` is one of v b g G x X f F e E.
std::string RealText(double value, std::string_view verb, const Flags& flags);

}  // namespace swarm::templates
