// Checks a ValidateDeployment request: each planned write is checked like a real call of its
// method.
#pragma once

#include "lookups.h"

namespace swarm::access {

// A RequestCheck. It strips the content from each refused write and records the reason there. So
// the leader reveals nothing about those writes, and its answer lists all refusals.
Status CheckPlannedWrites(Lookups& lookups, Payload* request);

}  // namespace swarm::access
