// Commands that a Compose file gives as one text.
#pragma once

#include <string>
#include <vector>

#include "swarm/status.h"

namespace swarm::ctl::convert {

// Splits at white space, with the quotes and backslashes of a shell. In a text of several lines, a
// word that begins with # starts a comment, as with Docker's client. In a single line it is an
// argument, as with Compose.
Result<std::vector<std::string>> SplitCommand(const std::string& text);

}  // namespace swarm::ctl::convert
