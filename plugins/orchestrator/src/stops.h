// Keeps a stopped service from running, in every mode. Threading: [loop].
#pragma once

#include "tools.h"

namespace swarm::orchestrator {

// Vacates the tasks of a stopped service (slots/stops.h). Only for work of the service's queue.
void ReconcileStopped(Tools& tools, const ServicePtr& service, Function<void(bool settled)> done);

// Stops the service of a task that a user's signal has ended, unless another of its tasks lives.
void StopAfterSignal(ComponentContext& context, const Task& task);

// Returns the operation that gives a slot its next task, after `last` was vacated. While an update
// is paused, the slot gets the definition that it last ran, because the newer one may be broken.
Op RefillSlot(Tools& tools, const pb::Service& service, const Slot& tasks, const TaskPtr& last);

}  // namespace swarm::orchestrator
