// Times as text in UTC. All functions clamp a time to the years 1 to 9999, because another manager
// may have stored any value.
#pragma once

#include <cstdint>
#include <string>

namespace swarm::base {

// How half a second is written. Only kNineDigits writes a fraction that is zero.
enum class Fraction {
  kShortest,    // ".5", as Go does
  kThousands,   // ".500", in 3, 6 or 9 digits, as protobuf does
  kNineDigits,  // ".500000000"
};

// Returns whether the time can be written without clamping.
bool IsWritableTime(std::int64_t seconds, std::int32_t nanos);

// These write a text like "2030-01-31T12:00:00.5Z" (RFC 3339), from the time since 1970.
void AppendTimeText(std::int64_t seconds, std::int32_t nanos, Fraction fraction, std::string& out);
std::string TimeText(std::int64_t seconds, std::int32_t nanos, Fraction fraction);

// Returns a text like "2030-01-31 12:00 UTC".
std::string MinuteText(std::int64_t seconds);

}  // namespace swarm::base
