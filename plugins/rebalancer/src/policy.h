// Which services may have their tasks moved, and how.
#pragma once

#include <cstdint>
#include <string_view>

#include "swarm/runtime.h"
#include "swarm/status.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::rebalancer {

namespace pb = ::docker::swarmkit::v1;

inline constexpr std::string_view kPrefix = "swarm.rebalance";

// What is wrong with the labels.
Status CheckLabels(const pb::ServiceSpec& spec);

// A service whose labels are wrong is left alone.
bool MayMove(const pb::Service& service, WallTime now);

// Whether its task may move to its project's node.
bool MayReturn(const pb::Service& service, WallTime now);

// The service's update policy, for a move.
struct Pace {
  std::uint64_t parallelism = 1;  // 0: no limit
  bool start_first = false;
  // How long a new task is watched before the next one is moved.
  Duration watch{};
  // How long the old task may take to stop.
  Duration stop{};
};
Pace PaceOf(const pb::ServiceSpec& spec);

}  // namespace swarm::rebalancer
