// The rules by which a task stays with its data. docs/volumes.md states them for operators.
#pragma once

#include "volumes/affinity.h"

namespace swarm::local_volumes {

// Threading: [any]; a pure function.
volumes::Affinity AffinityToVolumes(const Task& task, const Reader& store);

}  // namespace swarm::local_volumes
