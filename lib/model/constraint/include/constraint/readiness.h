// How a node says that a task lives, but does not serve. SwarmKit's states cannot say that, so the
// status's texts begin with these words.
// Threading: [any]; pure functions.
#pragma once

#include <string_view>

#include "swarmkit/v1/specs.pb.h"

namespace swarm::constraint {

namespace pb = ::docker::swarmkit::v1;

// With "true", a task that was never healthy is not ended for its health check, as under Compose.
inline constexpr const char* kMayStartUnhealthyLabel = "swarm.may-start-unhealthy";
// The error of such a task while it is STARTING. An executor reports it as its progress.
inline constexpr const char* kUnhealthyPrefix = "unhealthy since its start";
// The message of a RUNNING task whose domain's port is closed. After a timeout it is the error too.
inline constexpr const char* kClosedPortPrefix = "it accepts no connection on port ";
// With "false", nodes do not look at that port.
inline constexpr const char* kCheckPortsLabel = "swarm.check-ports";

inline bool MayStartUnhealthy(const pb::Annotations& service) {
  const auto label = service.labels().find(kMayStartUnhealthyLabel);
  return label != service.labels().end() && label->second == "true";
}
inline bool HasHealthCheck(const pb::TaskSpec& spec) {
  const auto& test = spec.container().healthcheck().test();
  return !test.empty() && test.Get(0) != "NONE";
}

inline bool AwaitsPort(pb::TaskState state, std::string_view message) {
  return state == pb::RUNNING && message.starts_with(kClosedPortPrefix);
}
// Such a task makes its service fail.
inline bool IsUnready(pb::TaskState state, std::string_view error) {
  return AwaitsPort(state, error) || (state == pb::STARTING && error.starts_with(kUnhealthyPrefix));
}

}  // namespace swarm::constraint
