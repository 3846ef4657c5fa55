// Rules about the times of tasks that several plugins share.
#pragma once

#include <algorithm>
#include <cstdint>

#include "swarm/times.h"

namespace swarm::base {

// Clamps a time to the years 1970 to 2106, so that adding a stored duration cannot overflow.
// Clients and other nodes may send any time.
inline WallTime BoundedTime(const TaskTime& time) {
  constexpr std::int64_t kLastSecond = std::int64_t{1} << 32;
  return ToWallTime(TaskTime{std::clamp<std::int64_t>(time.seconds, 0, kLastSecond),
                             std::max<std::int32_t>(time.nanos, 0), true});
}

inline WallTime BoundedTime(const google::protobuf::Timestamp& time) {
  return BoundedTime(TaskTime{time.seconds(), time.nanos(), true});
}

}  // namespace swarm::base
