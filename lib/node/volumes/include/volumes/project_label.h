// The label with which swarmctl tells the leader that a service says nothing about placement.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "volumes/ties.h"

namespace swarm::volumes {

// The service runs on its project's node. The value is the hostname of the node on which the
// project was first deployed, or empty.
inline constexpr std::string_view kProjectNodeLabel = "swarm.project-node";

inline bool HasProjectLabel(const docker::swarmkit::v1::ServiceSpec& spec) {
  return spec.annotations().labels().contains(std::string(kProjectNodeLabel));
}

// Returns whether a project's task starts on its new node before it stops on the old node. No user
// has asked for that move, so it should cause no downtime, unless the service's data or its update
// policy require a stop first.
inline bool MovesWithoutGap(const docker::swarmkit::v1::ServiceSpec& spec) {
  const auto needs_one_user = [&spec](const docker::swarmkit::v1::Mount& mount) {
    return mount.type() == docker::swarmkit::v1::Mount::CLUSTER ||
           (!mount.readonly() && !mount.source().empty() && !IsDisposable(spec));
  };
  return HasProjectLabel(spec) && !spec.has_update() && spec.replicated().replicas() == 1 &&
         std::ranges::none_of(spec.task().container().mounts(), needs_one_user);
}

}  // namespace swarm::volumes
