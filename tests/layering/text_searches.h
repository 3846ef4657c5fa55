// Finds code that decides by searching the text of an error, a warning or a task's status.
#pragma once

#include <string>
#include <vector>

namespace swarm::layering {

// Returns the statements of a C++ file that do so, each as "LINE: STATEMENT".
std::vector<std::string> TextSearchesIn(const std::vector<std::string>& lines);

}  // namespace swarm::layering
