// Checks the names in an archive that is not trusted.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace swarm::tar {

// What to do with "..". kResolve turns "a/../b" into "b", without looking at any file.
enum class DotDot { kRefuse, kResolve };

// Splits "/a/./b/" into "a" and "b", so an absolute name counts as relative. The root, and a null
// name, have no parts. Returns nothing if the name is refused or leads out of the root.
std::optional<std::vector<std::string>> PartsOf(const char* name, DotDot dot_dot);

}  // namespace swarm::tar
