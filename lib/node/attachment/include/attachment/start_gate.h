// A container's program must not begin before the container is connected to its networks, and its
// network namespace exists only once it runs. So the container first runs swarm-gate, which waits
// at a named pipe until swarmd has connected the namespace.
//
// Every start of the container waits anew. A file beside the pipe records the last start that was
// let through, so a restarted swarmd knows whether the program still waits.
#pragma once

#include <string>

#include "swarm/status.h"

namespace swarm::attachment {

// The paths of swarm-gate and of its pipe inside the container.
inline constexpr const char* kGateProgram = "/.swarm/gate";
inline constexpr const char* kGatePipe = "/.swarm/pipe";
// An engine lists no ports for a container that it has not connected. This label of such a
// container has the ports that its image exposes, separated by commas.
inline constexpr const char* kImagePortsLabel = "com.docker.swarm.image.ports";

// Lets the container's program begin. `start` identifies this start of the container. Returns false
// if swarm-gate is not waiting yet. Returns true also if this start was let through before.
Result<bool> OpenGate(const std::string& pipe, const std::string& start);
bool WasOpened(const std::string& pipe, const std::string& start);

// Checks that `process`, such as "/proc/1234", belongs to the container. Even with a local socket,
// the engine may run on another machine or in its own PID namespace.
Status CheckProcess(const std::string& process, const std::string& container_id);

// Returns an empty text if the file cannot be read.
std::string ReadContainerFile(const std::string& path);
// Writes in place. The file is bind-mounted, so the container would not see a replacement.
Status WriteContainerFile(const std::string& path, const std::string& text);

}  // namespace swarm::attachment
