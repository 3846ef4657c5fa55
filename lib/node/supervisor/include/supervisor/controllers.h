// Which controllers the control groups of this machine have. Nothing here creates a group.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace swarm::supervisor {

// Takes the text of /proc/self/mountinfo. Nothing if no hierarchy can be written. For version 1 the
// result also has the other options of the mounts.
std::optional<std::set<std::string>> WritableControllers(std::string_view mountinfo);
// Says that "memory", "cpu" or "pids" is missing, and the cure.
std::string LacksController(const std::string& name);

}  // namespace swarm::supervisor
