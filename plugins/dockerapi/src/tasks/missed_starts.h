// A proxy such as Traefik lists the containers, and then subscribes to their events. It never
// learns of a container that starts in between. After a reboot that is likely, because all tasks
// start together with the proxy. Such a subscription therefore begins with the client's list.
// It must not begin earlier, or a client that acts on events would act twice on listed containers.
// Threading: [any].
#pragma once

#include <deque>
#include <mutex>
#include <string>

#include "request.h"
#include "swarm/runtime.h"

namespace swarm::dockerapi {

class MissedStarts {
 public:
  // Call it for each request. It may add the parameter `since`.
  void Apply(Request* head, WallTime now);

 private:
  struct List {
    std::string client;  // its User-Agent, because it subscribes on another connection
    WallTime second;
    bool operator==(const List&) const = default;
  };

  std::mutex mutex_;
  std::deque<List> lists_;  // the recent ones, oldest first
};

}  // namespace swarm::dockerapi
