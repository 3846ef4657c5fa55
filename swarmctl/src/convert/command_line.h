// Splits a command that a Compose file gives as one string into its arguments.
#pragma once

#include <string>
#include <vector>

#include "swarm/status.h"

namespace swarm::ctl::convert {

// Splits at white space, with the quotes and backslashes of a shell. In a text of several lines, a
// word that begins with # starts a comment, as with Docker's client. In a single line, such a word
// is an argument, as with Compose.
Result<std::vector<std::string>> SplitCommand(const std::string& text);

}  // namespace swarm::ctl::convert
