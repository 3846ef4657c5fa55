// Managers that report changes by themselves.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "client.h"
#include "swarmkit/v1/watch.pb.h"

namespace swarm::ctl {

struct Watch {
  Answers answers;
  // Empty, unless the past was asked for: whatever happens from then on will follow.
  std::shared_ptr<const pb::WatchMessage> first;
};

// Nothing if the manager does not report changes. `past`: begins with those that its log still has,
// and the empty message follows them.
Result<std::optional<Watch>> OpenWatch(Client& client, pb::WatchRequest request, bool past = false);

// Asks for all changes of such objects.
pb::WatchRequest::WatchEntry* AddKind(const std::string& kind, pb::WatchRequest* request);

}  // namespace swarm::ctl
