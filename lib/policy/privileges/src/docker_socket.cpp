#include "privileges/docker_socket.h"

#include <algorithm>

#include "model/service.h"
#include "privileges/labels.h"

namespace swarm::privileges {

Result<std::string> SocketOfTask(const pb::Task& task, const SocketPaths& paths) {
  SWARM_ASSIGN_OR_RETURN(const Labelled labelled, ReadLabels(task));
  if (!labelled.viewer_socket) return paths.full;
  const auto mounts_socket = [](const model::Mount& mount) {
    return model::IsDockerSocket(mount.spec().source());
  };
  if (!paths.viewer.empty() || std::ranges::none_of(model::Of(task).Mounts(), mounts_socket))
    return paths.viewer;
  return Status(Code::kFailedPrecondition,
                "label swarm.docker-socket: this node has no socket with a viewer's rights; load "
                "the plugin dockerapi with task_socket: always, or run the task on another node");
}

std::string BindSource(const std::string& source, const std::string& socket) {
  return model::IsDockerSocket(source) && !socket.empty() ? socket : source;
}

}  // namespace swarm::privileges
