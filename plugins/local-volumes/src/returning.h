// A slot's anonymous volumes belong to its service's ID. A removed service that a rollback
// returns therefore gets its former ID again, for as long as a release of the stack has it.
// Threading: [any]; pure functions.
#pragma once

#include <string>

#include "copies.h"

namespace swarm::local_volumes {

// Returns whether a kept release has the service that owns this anonymous volume.
bool IsOfKeptService(const Reader& store, const Copy& copy);

// Returns the ID that a new service takes to get its anonymous volumes back, or "".
std::string FormerIdOf(const Reader& store, const pb::ServiceSpec& spec);

}  // namespace swarm::local_volumes
