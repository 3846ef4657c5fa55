// How values are shown to people.
#pragma once

#include <google/protobuf/duration.pb.h>
#include <google/protobuf/timestamp.pb.h>

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/strings.h"
#include "swarm/runtime.h"

namespace swarm::ctl {

using base::Join;
using base::Split;
using base::ToLower;
using base::ToUpper;

// "now", "5 minutes ago", "1 week from now".
std::string RelativeTime(WallTime then, WallTime now);
std::string RelativeTime(const google::protobuf::Timestamp& then, WallTime now);
// RFC 3339 in UTC, as many decimals as needed.
std::string AbsoluteTime(const google::protobuf::Timestamp& time);
WallTime ToWallTime(const google::protobuf::Timestamp& time);
// "64 MiB", "1.5 GiB".
std::string IecBytes(std::uint64_t bytes);
// Go's notation.
std::string DurationText(const google::protobuf::Duration& duration);
void SetDuration(Duration duration, google::protobuf::Duration* out);
// "a=1 b=2", in the order of the keys.
template <class Map>
std::string PairText(const Map& map, const std::string& separator) {
  std::vector<std::string> parts;
  for (const auto& [key, value] : std::map<std::string, std::string>(map.begin(), map.end())) {
    parts.push_back(key + "=" + value);
  }
  return Join(parts, separator);
}
// As base::Trim, for callers that keep the text.
inline std::string Trim(std::string_view text) { return std::string(base::Trim(text)); }
// Whether nothing of it can be seen.
bool IsBlank(std::string_view text);
// Whether `a` comes before `b` in the order that people expect: web2 before web10.
bool Precedes(const std::string& a, const std::string& b);
// At most `width` characters; a longer text ends in an ellipsis.
std::string Shortened(const std::string& text, std::size_t width);
// For sentences: each run of white space becomes one space, and other control characters are
// escaped.
std::string OneLine(const std::string& text);
// Those of `known` that `text` is probably meant to be, the nearest first.
std::vector<std::string> NearWords(std::string_view text, const std::vector<std::string>& known);

}  // namespace swarm::ctl
