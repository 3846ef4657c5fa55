// Ends the leases of tasks that the cluster no longer has on this node. Executors release their
// own, but not after a crash at the wrong moment, or when they have been taken out of the node.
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

  // Checks after every interval from now on.
  void Schedule();

 private:
  void Check();

  const NodeContext& context_;
  images::Store& store_;
  Uplink& uplink_;
  std::unique_ptr<Timer> timer_;
  std::set<std::string> gone_;  // at the last check
};

}  // namespace swarm::image_sharing
