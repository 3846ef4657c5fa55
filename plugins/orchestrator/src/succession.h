// Only an update changes what a slot runs. These rules say what the next task of a slot takes over
// from the last task, and how a restarted task shares its slot with the successor from an update.
// Threading: [any]; pure functions.
#pragma once

#include <memory>
#include <string>

#include "service_data/catalog.h"
#include "task_rules.h"

namespace swarm::orchestrator {

// Whether a restart of the task keeps its definition, although the service has a different one.
bool KeepsItsVersion(const pb::Service& service, const Task& task, const Reader& reader);

// Returns the task that restarts `last`, with the definition and the hostname of `last`. `current`
// is the service's definition. The other arguments are those of NewTask.
std::shared_ptr<Task> RestartOf(const Task& last, const SharedParts& current, std::string id,
                                const SlotKey& slot, bool held, TaskTime now, const Reader& reader);

// Whether the slots of the service keep their hostnames through updates too.
bool KeepsHostnames(const pb::ServiceSpec& spec, const service_data::Catalog& data,
                    const Reader& reader);

// Whether `old` may serve in its slot until `next`, a task of a later version, takes over. That
// also holds while `old` is being restarted, because `next` may never be able to start.
bool ServesUntil(const Task& old, const Task& next, const Reader& reader);

// Whether another task replaces this outdated or lost task, so that a restart would give the slot
// one task too many. A successor that has failed counts too, since it is restarted.
bool HasSuccessor(const View& view, const pb::Service& service, const Task& task);

// Returns the task that must hand the slot over before `next` may start, or null.
TaskPtr HolderOfSlot(const Task& next, const Reader& reader);

// Returns the terminated task of a slot that a restart continues. That is LastOf, unless the slot
// has kept an earlier version whose successors have failed.
TaskPtr TaskToContinue(const pb::Service& service, const Slot& tasks, const View& view);

}  // namespace swarm::orchestrator
