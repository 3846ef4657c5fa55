// A lease keeps a task's image from being removed. This class releases the leases of tasks that the
// cluster no longer has on this node. Executors release their own leases, but may miss some after a
// crash, or when an executor is removed from the node's configuration.
#pragma once

#include <chrono>
#include <memory>
#include <set>
#include <string>

#include "images/store.h"
#include "node_context.h"
#include "uplink.h"

namespace swarm::image_sharing {

inline constexpr Duration kLeaseCheckInterval = std::chrono::minutes(10);

// Threading: [loop].
class LeaseCollector {
 public:
  LeaseCollector(const NodeContext& context, images::Store& store, Uplink& uplink)
      : context_(context), store_(store), uplink_(uplink) {}

  // Starts a check every kLeaseCheckInterval.
  void Schedule();

 private:
  void Check();

  const NodeContext& context_;
  images::Store& store_;
  Uplink& uplink_;
  std::unique_ptr<Timer> timer_;
  std::set<std::string> gone_;  // the tasks that were gone at the last check
};

}  // namespace swarm::image_sharing
