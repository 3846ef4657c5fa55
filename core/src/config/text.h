// Converts a configuration file to UTF-8 with '\n' line ends, however it was saved.
#pragma once

#include <string>
#include <string_view>

#include "swarm/export.h"
#include "swarm/status.h"

namespace swarm::config {

// Reads UTF-8, UTF-16 with a byte-order mark, and the line ends of Unix, Windows and old Macs.
// Returns InvalidArgument with "file:line:column: why" for other encodings, and for files that are
// not text.
SWARM_EXPORT Result<std::string> DecodeText(std::string_view bytes, std::string_view file);

// Returns the number of characters in UTF-8 text. Editors count columns this way.
std::size_t CountCharacters(std::string_view text);

}  // namespace swarm::config
