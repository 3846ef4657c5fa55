// A container's program must not begin before the container is connected to its networks, and its
// network namespace exists only once it runs. So the container first runs swarm-gate, which waits
// at a named pipe until swarmd has connected the namespace.
//
// Every start of the container waits anew. A file beside the pipe names the last start that was let
// through, so a swarmd that was started again knows whether the program still waits.
#pragma once

#include <string>

#include "payload.h"
#include "swarm/status.h"

namespace swarm::executor_docker {

// Where the container sees the program and the pipe.
inline constexpr const char* kGateProgram = "/.swarm/gate";
inline constexpr const char* kGatePipe = "/.swarm/pipe";

// The path of the program on this machine. `configured` empty: it is looked for beside the plugin
// and beside the running program.
Result<std::string> FindGate(const std::string& configured);

// To be put into the container.
PayloadFile GatePipe();

// `folder` is the task's, see PayloadStore::FolderOf; `start` tells one start of a container from
// its others.

// Lets the program begin. False: it does not wait yet. True also if this start was let through
// before.
Result<bool> OpenGate(const std::string& folder, const std::string& start);
bool WasOpened(const std::string& folder, const std::string& start);

}  // namespace swarm::executor_docker
