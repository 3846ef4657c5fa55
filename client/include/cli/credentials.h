// Reads tokens, keys and certificates from files and pipes.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/command.h"
#include "config/text.h"
#include "output/words.h"
#include "swarm/status.h"

namespace swarm::ctl {

// Drops what editors and shells add: a byte-order mark, UTF-16, Windows line ends, and spaces
// around lines. `source` names the file in errors.
inline Result<std::string> DecodeCredential(std::string_view bytes, std::string_view source) {
  SWARM_ASSIGN_OR_RETURN(const std::string text, config::DecodeText(bytes, source));
  std::vector<std::string> lines = Split(text, '\n');
  for (std::string& line : lines) line = Trim(line);
  return Join(lines, "\n");
}

// Reads one line from the terminal without showing it, or else all of standard input.
Result<std::string> ReadSecret(Invocation& run, const char* prompt);

}  // namespace swarm::ctl
