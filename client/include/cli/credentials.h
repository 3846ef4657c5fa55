// Reads tokens, keys and certificates from files and pipes.
#pragma once

#include <string>
#include <string_view>

#include "cli/command.h"
#include "swarm/status.h"

namespace swarm::ctl {

// Drops what editors and shells add: a byte-order mark, UTF-16, Windows line ends, and spaces
// around lines. `source` names the file in errors.
Result<std::string> DecodeCredential(std::string_view bytes, std::string_view source);

// Reads one line from the terminal without showing it, or else all of standard input.
Result<std::string> ReadSecret(Invocation& run, const char* prompt);

}  // namespace swarm::ctl
