// Decides when a slot's new task starts before its old task stops, although no update order asks
// for that. The leader and swarmctl must agree on these rules.
// Threading: [any]; pure functions.
#pragma once

#include <algorithm>

#include "project/labels.h"
#include "service_data/labels.h"

namespace swarm::slots {

// Whether a slot may briefly have two tasks with the definition `task`: the user has chosen no
// update order, and no data would get a second writer.
inline bool MayOverlap(const docker::swarmkit::v1::ServiceSpec& spec,
                       const docker::swarmkit::v1::TaskSpec& task) {
  const auto needs_one_user = [&spec](const docker::swarmkit::v1::Mount& mount) {
    return mount.type() == docker::swarmkit::v1::Mount::CLUSTER ||
           (!mount.readonly() && !mount.source().empty() && !service_data::IsDisposable(spec));
  };
  return !spec.has_update() && std::ranges::none_of(task.container().mounts(), needs_one_user);
}

// Whether a drain starts the replacement of the service's last serving replica first. A service
// with one replica may rely on never running twice.
inline bool KeepsLastReplica(const docker::swarmkit::v1::ServiceSpec& spec,
                             const docker::swarmkit::v1::TaskSpec& task) {
  return spec.replicated().replicas() > 1 && MayOverlap(spec, task);
}

// Returns whether the task of a Compose project that moves to the project's node starts on its new
// node before it stops on the old node. No user has asked for that move, so it must cause no
// downtime, unless the task's data or an update policy requires that the old task stops first.
inline bool MovesWithoutGap(const docker::swarmkit::v1::ServiceSpec& spec) {
  return project::HasNodeLabel(spec) && spec.replicated().replicas() == 1 &&
         MayOverlap(spec, spec.task());
}

}  // namespace swarm::slots
