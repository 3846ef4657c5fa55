#include "privileges/docker_socket.h"

#include <algorithm>

#include "privileges/labels.h"

namespace swarm::privileges {

Result<std::string> SocketOfTask(const pb::Task& task, const SocketPaths& paths) {
  SWARM_ASSIGN_OR_RETURN(const Labelled labelled, ReadLabels(task));
  if (!labelled.viewer_socket) return paths.full;
  const auto mounts_socket = [](const pb::Mount& mount) { return IsDockerSocket(mount.source()); };
  if (!paths.viewer.empty() ||
      std::ranges::none_of(task.spec().container().mounts(), mounts_socket))
    return paths.viewer;
  return Status(Code::kFailedPrecondition,
                "label swarm.docker-socket: this node has no socket with a viewer's rights; load "
                "the plugin dockerapi with task_socket: always, or run the task on another node");
}

std::string BindSource(const std::string& source, const std::string& socket) {
  return IsDockerSocket(source) && !socket.empty() ? socket : source;
}

}  // namespace swarm::privileges
