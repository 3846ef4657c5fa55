// Which tasks and nodes a client may ask. Threading: [any]; pure functions.
#pragma once

#include <string>

#include "swarm/status.h"
#include "swarm/store.h"
#include "task_link/checks.h"

namespace swarm::task_streams {

using task_link::Request;

struct Target {
  std::string node_id;
  std::string node_name;
};
// The node of the request's task or volume. An error says why there is no point in asking it.
Result<Target> FindTarget(const Reader& store, const Request& first);

}  // namespace swarm::task_streams
