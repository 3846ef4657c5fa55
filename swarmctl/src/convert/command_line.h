// Splits a command that a Compose file gives as one string into its arguments.
#pragma once

#include <string>
#include <vector>

#include "swarm/status.h"

namespace swarm::ctl::convert {

struct CommandWords {
  std::vector<std::string> words;
  // The text from the first unquoted ; & | < or >, which only a shell could run.
  std::string dropped;
};

// Splits as Compose does: at white space, with quotes and backslashes, where \t and \n are a tab
// and a line break. $(...) and text in backticks stay as written, within one word. In a text of
// several lines, a word that begins with # starts a comment, as with Docker's client.
Result<CommandWords> SplitCommand(const std::string& text);

}  // namespace swarm::ctl::convert
