// Fits text to the width of a terminal.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace swarm::ctl {

// Breaks one line at spaces, and indents the continuation lines by `indent`. A command is never
// broken, so that it can be copied. A `width` of 0 means a pipe, and leaves the line as it is.
std::string WrappedLine(std::string_view line, std::size_t width, std::size_t indent);

// Wraps every line of an error.
std::string WrappedError(std::string_view text, std::size_t width);
// Wraps only the lines that begin with "Error: ", "Warning: ", "Note: " or "hint: ".
std::string WrappedNotices(std::string_view text, std::size_t width);
// Refills the paragraphs, and keeps the descriptions of commands and flags in their column.
std::string WrappedHelp(std::string_view text, std::size_t width);

}  // namespace swarm::ctl
