// Turns the bytes of a file that a person has saved into text.
#pragma once

#include <string>
#include <string_view>

namespace swarm::base {

// Drops a byte-order mark, and converts to UTF-8 if the mark says UTF-16, which Windows PowerShell
// writes. Other bytes stay as they are.
std::string TextOfFile(std::string_view bytes);

}  // namespace swarm::base
