// Parses times as people type them.
#pragma once

#include <google/protobuf/timestamp.pb.h>
#include <string>

#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::ctl {

// Parses an age (10m, 2 days ago), a day (2030-01-31, yesterday), a time of day with or without a
// day (03:10), RFC 3339, or seconds since 1970. The time zone is this machine's unless the text
// names a zone. A day alone means its beginning. Errors name the flag --since.
Result<google::protobuf::Timestamp> ParseSince(const std::string& text, WallTime now);
// Like ParseSince, for --until. A day alone means the end of that day.
Result<google::protobuf::Timestamp> ParseUntil(const std::string& text, WallTime now);

}  // namespace swarm::ctl
