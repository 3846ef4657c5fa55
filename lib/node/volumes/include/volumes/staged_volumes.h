// The name of a slot's anonymous volume depends on its service's ID, and a service is created only
// after its `pre_start` steps. So the steps of a first deployment write to *staged* volumes, whose
// files the node moves into the slot before the first task starts.
// Threading: [any]; pure functions.
#pragma once

#include <string>
#include <vector>

#include "volumes/store.h"

namespace swarm::volumes {

// If the task is a step with a Staging (step_volumes.h), mounts a staged volume at each of its
// paths and `image_volumes` at which nothing is mounted.
void AddStagedVolumes(const std::vector<std::string>& image_volumes, pb::Task* task);
// Returns the name of the service for which the volume claims to be staged, or "".
std::string ServiceOfStaged(const NodeVolume& volume);
// Whether the volume is staged for the service with that name in the stack of `task`.
bool IsStagedFor(const NodeVolume& volume, const std::string& service, const pb::Task& task);

}  // namespace swarm::volumes
