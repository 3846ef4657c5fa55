// Explains the usual causes of YAML syntax errors in plain words. The parser itself only says where
// it gave up.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace swarm::config {

struct SyntaxFault {
  int line = 0;    // counted from 1
  int column = 0;  // counted from 1, in characters
  std::string text;
};

// Returns the mistake that made the parser give up in `error_line` (counted from 1), or nothing if
// it is not a usual mistake. `text` is UTF-8 with '\n' line ends.
std::optional<SyntaxFault> ExplainSyntax(std::string_view text, int error_line);

// If the scalar looks like "key:value" without a space, returns a hint such as `; write a space
// after the colon: "hostname: web"`. Otherwise returns "".
std::string MissingSpaceHint(std::string_view scalar);

// Returns why an unquoted scalar is probably a mistake: it has curly quotes or invisible spaces at
// its ends. Returns "" if nothing is wrong.
std::string PlainScalarFault(std::string_view scalar);

}  // namespace swarm::config
