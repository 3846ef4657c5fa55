// The times of certificates and orders, as they are stored: milliseconds since 1970.
#pragma once

#include <chrono>
#include <cstdint>
#include <limits>
#include <string>

#include "base/time_text.h"
#include "swarm/runtime.h"

namespace swarm::gateway {

using Millis = std::int64_t;

inline constexpr Millis kSecond = 1000;
inline constexpr Millis kMinute = 60 * kSecond;
inline constexpr Millis kHour = 60 * kMinute;
inline constexpr Millis kDay = 24 * kHour;
inline constexpr Millis kNever = std::numeric_limits<Millis>::max();

inline Millis ToMillis(WallTime time) {
  return std::chrono::floor<std::chrono::milliseconds>(time).time_since_epoch().count();
}

inline std::string DateText(Millis time) { return base::MinuteText(time / kSecond); }

}  // namespace swarm::gateway
