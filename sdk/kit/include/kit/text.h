// Formats and validates text that is shown to users.
// Threading: [any]; pure functions.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::kit {

// Returns the text as valid UTF-8 without control characters. Text beyond `longest` characters is
// replaced by an ellipsis.
std::string PrintableLine(std::string_view text, std::size_t longest);
// Formats a time like "2031-05-17 08:30 UTC".
std::string DateText(WallTime time);
// Validates a name that a user has chosen. `whose` describes its owner in the error, such as "an
// admission server's". The error does not quote the name, which may be a secret that was pasted in
// the wrong place.
Status CheckName(std::string_view name, const std::string& whose);

}  // namespace swarm::kit
