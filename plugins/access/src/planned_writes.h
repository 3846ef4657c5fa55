// The check of a validation: each planned write gets the check of its method.
#pragma once

#include "lookups.h"

namespace swarm::access {

// A RequestCheck. It takes the content out of the writes that it refuses, and notes why. So the
// leader tells nothing about them, and its answer has all refusals.
Status CheckPlannedWrites(Lookups& lookups, Payload* request);

}  // namespace swarm::access
