// Lets a loaded plugin survive a change of its file.
#pragma once

#include <string>

#include "swarm/export.h"

namespace swarm::containment {

// Replaces this process's mappings of `file` with copies. `cp` truncates the file that it
// overwrites, which takes all pages from everybody who has it mapped. Call it before other threads
// use the plugin. A mapping stays as it is if the kernel refuses the copy.
SWARM_EXPORT void MakePagesPrivate(const std::string& file);

}  // namespace swarm::containment
