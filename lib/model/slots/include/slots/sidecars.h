// Where the tasks are that share namespaces (model/namespaces.h). The owner's task chooses the
// node, and the joiners' tasks of that slot follow it.
// Threading: [any]; pure functions.
#pragma once

#include <string>
#include <vector>

#include "swarm/store.h"
#include "swarm/task.h"

namespace swarm::slots {

// Returns the wanted tasks of the service `owner` that the joiner's task may join and that have a
// node, the newest first.
std::vector<TaskPtr> OwnerTasksOf(const Task& joiner, const std::string& owner,
                                  const Reader& store);
// Returns the tasks of all joiners in the owner's slot, wanted or not. Jobs are left out.
std::vector<TaskPtr> JoinerTasksOf(const Task& owner, const Reader& store);

// Whether an owner's task has got its node, or is no longer wanted there.
bool MovesOwner(const Event& event);
// Whether the task must be replaced whatever its restart policy says, because it has lost its
// owner's namespace: its node has stopped it for that reason, or the owner is on another node.
bool MustFollowOwner(const Task& task, const Reader& store);

}  // namespace swarm::slots
