// Reads a list of tasks in parts, so that memory use does not depend on the list's length.
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "manager.h"

namespace swarm::dockerapi {

// Threading: [loop].
class TaskParts {
 public:
  TaskParts(Manager manager, pb::ListTasksRequest request)
      : manager_(std::move(manager)), request_(std::move(request)) {}

  // Returns the next part, which is a ListTasksResponse, or nothing after the last part. A leader
  // that is a Docker Engine returns the whole list as one part.
  Async<Result<std::optional<Payload>>> Next();

 private:
  Manager manager_;
  const pb::ListTasksRequest request_;
  std::shared_ptr<ClientStream> stream_;
  bool ended_ = false;
};

}  // namespace swarm::dockerapi
