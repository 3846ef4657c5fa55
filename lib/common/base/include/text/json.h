// Strings, times and durations as protobuf writes them in JSON.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace swarm::text {

// In quotes. What is no UTF-8 is repaired, and what could hide or break a text is escaped.
void AppendString(std::string_view text, std::string& out);

// "2030-01-31T12:00:00.5Z" and "1.5s", in quotes, with 3, 6 or 9 digits after the point. False,
// and nothing is written, when protobuf has no text for the value.
bool AppendTime(std::int64_t seconds, std::int32_t nanos, std::string& out);
bool AppendDuration(std::int64_t seconds, std::int32_t nanos, std::string& out);

}  // namespace swarm::text
