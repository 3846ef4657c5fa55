// Which characters names consist of.
#pragma once

#include <string_view>

namespace swarm::templates {

// `rune` is one character in UTF-8, or empty.
bool IsLetterOrDigit(std::string_view rune);

}  // namespace swarm::templates
