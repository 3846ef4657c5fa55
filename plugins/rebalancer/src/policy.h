// Decides which services may have their tasks moved, and at what pace.
#pragma once

#include <cstdint>

#include "swarm/runtime.h"
#include "swarm/status.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::rebalancer {

namespace pb = ::docker::swarmkit::v1;

// Validates the service's `swarm.rebalance` label.
Status CheckLabels(const pb::ServiceSpec& spec);

// Returns whether the service's tasks may be moved to spread them. False if its labels are invalid.
bool MayMove(const pb::Service& service, WallTime now);

// Returns whether the service's task may move back to the node on which its Compose project runs.
bool MayReturn(const pb::Service& service, WallTime now);

// The service's update policy, for a move.
struct Pace {
  std::uint64_t parallelism = 1;  // 0 means no limit
  bool start_first = false;
  // How long a new task is watched before the service's next task is moved.
  Duration watch{};
  // How long the old task may take to stop.
  Duration stop{};
};
Pace PaceOf(const pb::ServiceSpec& spec);

}  // namespace swarm::rebalancer
