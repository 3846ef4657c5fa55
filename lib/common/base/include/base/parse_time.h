// Reads times that are written as RFC 3339 says.
#pragma once

#include <google/protobuf/timestamp.pb.h>
#include <google/protobuf/util/time_util.h>

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>

namespace swarm::base {

// Parses "2030-01-31T12:00:00.5Z" or "...+01:00". Returns nothing for a time before 1970, or after
// 2262, where nanoseconds no longer fit. Protobuf's parser is ten times as fast as chrono::parse.
inline std::optional<std::int64_t> ParseUnixNanos(std::string_view text) {
  constexpr std::int64_t kNanos = 1'000'000'000;
  google::protobuf::Timestamp time;
  if (!google::protobuf::util::TimeUtil::FromString(std::string(text), &time) ||
      time.seconds() < 0 || time.seconds() >= std::numeric_limits<std::int64_t>::max() / kNanos) {
    return std::nullopt;
  }
  return time.seconds() * kNanos + time.nanos();
}

}  // namespace swarm::base
