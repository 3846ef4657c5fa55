// Strings and times as protobuf writes them in JSON.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace swarm::text {

// Appends the text in quotes. Invalid UTF-8 is repaired, and characters that could hide or break
// text are escaped.
void AppendString(std::string_view text, std::string& out);

// Appends a text like "2030-01-31T12:00:00.500Z", in quotes. Returns false and appends nothing if
// the time is outside protobuf's range.
bool AppendTime(std::int64_t seconds, std::int32_t nanos, std::string& out);

}  // namespace swarm::text
