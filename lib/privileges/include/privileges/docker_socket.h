// Gives containers this node's Docker API where their services mount the engine's socket. The
// plugin dockerapi provides the role, and executors of containers use it.
#pragma once

#include <string>

#include "swarm/plugin.h"

namespace swarm::privileges {

// Threading: [any].
class DockerSocket {
 public:
  static constexpr const char* kRole = "docker-socket/1";

  virtual ~DockerSocket() = default;
  // Returns the absolute path of the socket, or nothing if tasks get the file that they name.
  virtual std::string PathForTasks() const = 0;
};

// Returns DockerSocket::PathForTasks, or nothing on a node without that role.
inline std::string DockerSocketForTasks(InstanceContext& context) {
  const auto* socket = context.Find<DockerSocket>();
  return socket != nullptr ? socket->PathForTasks() : std::string();
}

// Returns the path on the node that a bind mount of `source` gets.
inline std::string BindSource(const std::string& source, const std::string& socket_for_tasks) {
  const bool standard = source == "/var/run/docker.sock" || source == "/run/docker.sock";
  return standard && !socket_for_tasks.empty() ? socket_for_tasks : source;
}

}  // namespace swarm::privileges
