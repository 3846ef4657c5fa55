// The labels in which a service says how it depends on its data and on its machine.
// Threading: [any]; pure functions.
#pragma once

#include <string>
#include <string_view>

#include "swarmkit/v1/specs.pb.h"

namespace swarm::service_data {

// A service's label, with one of the three values below.
inline constexpr std::string_view kPolicyLabel = "swarm.volumes";
// The service is not tied to its data, and may start without it.
inline constexpr std::string_view kDisposable = "disposable";
// No other task may write to the data of the service's tasks.
inline constexpr std::string_view kExclusive = "exclusive";
// A second writer is intended, and so allowed.
inline constexpr std::string_view kShared = "shared";
// Marks a service that depends on its machine, through a port at 127.0.0.1 or Docker's socket. The
// value is the hostname of the node on which the service was first deployed, or empty.
inline constexpr std::string_view kMachineLabel = "swarm.machine";

// Returns whether the label swarm.volumes has the value `policy`, such as kDisposable.
inline bool HasPolicy(const docker::swarmkit::v1::Annotations& service, std::string_view policy) {
  const auto found = service.labels().find(std::string(kPolicyLabel));
  return found != service.labels().end() && found->second == policy;
}

inline bool IsDisposable(const docker::swarmkit::v1::ServiceSpec& spec) {
  return HasPolicy(spec.annotations(), kDisposable);
}

}  // namespace swarm::service_data
