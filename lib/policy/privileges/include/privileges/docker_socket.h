// Gives containers this node's Docker API where their services mount the engine's socket. The
// plugin dockerapi provides the role, and executors of containers use it.
#pragma once

#include <string>

#include "swarm/plugin.h"
#include "swarm/status.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::privileges {

// Absolute paths of the sockets. An empty path means that the socket is not offered.
struct SocketPaths {
  std::string full;    // if it is empty, tasks get the machine's own socket
  std::string viewer;  // for tasks with the label swarm.docker-socket=viewer
};

// Threading: [any].
class DockerSocket {
 public:
  static constexpr const char* kRole = "docker-socket/1";

  virtual ~DockerSocket() = default;
  virtual SocketPaths PathsForTasks() const = 0;
};

// Returns DockerSocket::PathsForTasks, or no paths on a node without that role.
inline SocketPaths DockerSocketForTasks(InstanceContext& context) {
  const auto* socket = context.Find<DockerSocket>();
  return socket != nullptr ? socket->PathsForTasks() : SocketPaths();
}

// Returns the socket to mount in place of Docker's socket, or "" to keep the machine's file.
// Returns FailedPrecondition if the task asks for a viewer's socket and the node has none.
Result<std::string> SocketOfTask(const docker::swarmkit::v1::Task& task, const SocketPaths& paths);

// Returns the path on the node that a bind mount of `source` gets. `socket` comes from
// SocketOfTask.
std::string BindSource(const std::string& source, const std::string& socket);

}  // namespace swarm::privileges
