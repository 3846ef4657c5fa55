// Services that are not jobs, but whose tasks count as complete when they exit with code 0.
// Threading: [any]; pure functions.
#pragma once

#include "swarmkit/v1/types.pb.h"

namespace swarm::jobs {

// Such a service has this label with the value "true". A label is used instead of a restart policy,
// because a label can be added and removed without replacing the running tasks.
inline constexpr const char* kMayCompleteLabel = "swarm.may-complete";
// Most servers exit with 0 when they are stopped. A task that was stopped from outside is not
// complete, so it gets this error despite its exit code.
inline constexpr const char* kStoppedFromOutside = "task: stopped by a signal or with its engine";

inline bool MayComplete(const ::docker::swarmkit::v1::Annotations& service) {
  const auto label = service.labels().find(kMayCompleteLabel);
  return label != service.labels().end() && label->second == "true";
}

}  // namespace swarm::jobs
