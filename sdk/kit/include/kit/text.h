// Texts for people.
// Threading: [any]; pure functions.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::kit {

// Valid UTF-8 without control characters. After `longest` characters, an ellipsis ends it.
std::string PrintableLine(std::string_view text, std::size_t longest);
// "2031-05-17 08:30 UTC".
std::string DateText(WallTime time);
// For names that users choose. `whose` is such as "a receiver's". The error does not quote the
// name, which may be a secret in the wrong place.
Status CheckName(std::string_view name, const std::string& whose);

}  // namespace swarm::kit
