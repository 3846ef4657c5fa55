// Constants as Go's syntax has them.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "swarm/status.h"
#include "value.h"

namespace swarm::templates {

// What is between the quotes or backquotes. InvalidArgument "invalid syntax".
Result<std::string> ReadQuoted(std::string_view quoted);
// 'a' is the number of the character.
Result<Value> ReadCharacter(std::string_view quoted);
// 1, 0x1f, 1_000, 1.5, 1e3, 2i. None for a whole number that only fits without a sign.
Result<std::optional<Value>> ReadNumber(std::string_view text);
// 1+2i
Result<Value> ReadComplex(std::string_view text);

}  // namespace swarm::templates
