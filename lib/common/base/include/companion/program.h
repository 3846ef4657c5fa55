// The small programs that come with plugins, such as swarm-task.
#pragma once

#include <string>
#include <string_view>

#include "swarm/files.h"
#include "swarm/status.h"

namespace swarm::companion {

// The path of a program: `configured` if it is set. Otherwise the program is looked for beside the
// calling plugin, in ../bin and ../../../bin from there, beside the running program, and in ../bin
// from there. NotFound names all these places, and `setting`, from which `configured` comes.
Result<std::string> FindProgram(FileSystem& files, std::string_view name,
                                const std::string& configured, std::string_view setting = "helper");

}  // namespace swarm::companion
