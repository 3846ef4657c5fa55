// Brings objects that an earlier release or a Docker Engine has stored up to this release. Where
// such an object relied on a behaviour that is gone, the migration writes that behaviour into it.
// No service gets a new version, so no task restarts.
//
// The CA's unit runs the migration, because it is the first to start on a new leader. Every write
// may be repeated, and the cluster's mark is the last, so the next leader completes the work of a
// leader that has crashed.
// Threading: [any].
#pragma once

#include "swarm/function.h"
#include "swarm/log.h"
#include "swarm/store.h"

namespace swarm::ca {

// `view` must contain the cluster. `done` runs on any thread, and gets an error if the migration
// was cut short. An object that cannot be written is logged, stays as it is, and is no error.
void Migrate(const ViewPtr& view, Writer& writer, const Logger& logger,
             Function<void(Status)> done);

}  // namespace swarm::ca
