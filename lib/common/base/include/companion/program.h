// Finds the small helper programs that come with plugins, such as swarm-task.
#pragma once

#include <string>
#include <string_view>

#include "swarm/files.h"
#include "swarm/status.h"

namespace swarm::companion {

// Returns `configured` if it is set. Otherwise searches the calling plugin's folder, ../bin and
// ../../../bin from there, the running program's folder, and ../bin from there. The NotFound error
// lists these places. It also names `setting`, the key from which `configured` was read.
Result<std::string> FindProgram(FileSystem& files, std::string_view name,
                                const std::string& configured, std::string_view setting = "helper");

}  // namespace swarm::companion
