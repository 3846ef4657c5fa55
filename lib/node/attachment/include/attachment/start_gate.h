// A container's program must not begin before the container is connected to its networks, and its
// network namespace exists only once it runs. So the container first runs swarm-gate, which waits
// at a named pipe until swarmd has connected the namespace.
//
// Every start of the container waits anew. A file beside the pipe names the last start that was let
// through, so a swarmd that was started again knows whether the program still waits.
#pragma once

#include <string>

#include "swarm/status.h"

namespace swarm::attachment {

// Where the container sees the program and the pipe.
inline constexpr const char* kGateProgram = "/.swarm/gate";
inline constexpr const char* kGatePipe = "/.swarm/pipe";

// Lets the program begin. `start` tells one start of a container from its others. Returns false if
// the program does not wait yet, and true also if this start was let through before.
Result<bool> OpenGate(const std::string& pipe, const std::string& start);
bool WasOpened(const std::string& pipe, const std::string& start);

// Checks that `process`, such as "/proc/1234", belongs to the container. The engine may run on
// another machine, or count processes in a namespace of its own, although its socket is here.
Status CheckProcess(const std::string& process, const std::string& container_id);

// Returns an empty text if the file cannot be read.
std::string ReadContainerFile(const std::string& path);
// Writes in place, because the container sees this very file and not what its name leads to.
Status WriteContainerFile(const std::string& path, const std::string& text);

}  // namespace swarm::attachment
