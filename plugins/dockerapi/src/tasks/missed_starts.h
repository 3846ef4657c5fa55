// A proxy such as Traefik lists the containers, and then subscribes to their events. It never
// learns of a container that starts in between. After a reboot that is likely, because all tasks
// start together with the proxy. Such a subscription therefore begins a little in the past.
// Threading: [any].
#pragma once

#include <atomic>

#include "request.h"
#include "swarm/runtime.h"

namespace swarm::dockerapi {

class MissedStarts {
 public:
  // Call it for each request. It may add the parameter `since`.
  void Apply(Request* head, WallTime now);

 private:
  std::atomic<WallTime> last_list_{};
};

}  // namespace swarm::dockerapi
