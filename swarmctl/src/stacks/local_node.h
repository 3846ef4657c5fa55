// Finds out whether swarmctl runs on a node. A Unix socket does not prove that: ssh forwards one to
// a laptop, and a container mounts one beside folders of its own.
#pragma once

#include <functional>
#include <string>

#include "cli/command.h"

namespace swarm::ctl {

struct LocalNode {
  std::string id;  // empty if no swarmd of this machine serves the socket
  // Whether an absolute path is the same file for the node. A missing one is judged by its parents.
  std::function<bool(const std::string& path)> sees = [](const std::string&) { return false; };
};

Result<LocalNode> FindLocalNode(Invocation& run);

}  // namespace swarm::ctl
