// Only the agent can run `pre_stop` hooks. So an executor does not itself stop an unhealthy task
// that has some. It reports a request as its progress, and keeps waiting. The agent then stops the
// task, and fails it with the request's error. Threading: [any]; pure functions.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace swarm::task_io {

inline constexpr std::string_view kStopRequestPrefix = "asking for a stop: ";

inline std::string StopRequest(std::string_view error) {
  return std::string(kStopRequestPrefix).append(error);
}

// Returns nothing for any other progress.
inline std::optional<std::string> ErrorOfStopRequest(std::string_view progress) {
  if (!progress.starts_with(kStopRequestPrefix)) return std::nullopt;
  return std::string(progress.substr(kStopRequestPrefix.size()));
}

}  // namespace swarm::task_io
