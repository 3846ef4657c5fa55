// A slot's anonymous volume, such as an image's VOLUME, has a name that ends with a hash of its
// service's ID. A service that is created again therefore mounts a volume with another name, the
// "successor". Threading: [any]; pure functions.
#pragma once

#include <string>

#include "coverage.h"

namespace swarm::backup {

// Returns whether both names are those of a slot's anonymous volume, and differ at most in the
// hash.
bool AreOfOneSlot(const std::string& a, const std::string& b);
// Returns whether the copy is the anonymous volume of a service that exists.
bool IsOfExistingSlot(const Reader& store, const api::LocalVolume& copy);
// Returns whether the name of the copy is that of the anonymous volume of a removed service.
bool IsOfRemovedSlot(const Reader& store, const api::LocalVolume& copy);
// Returns the name of the successor, or "" if no node has reported it.
std::string SuccessorOf(const Reader& store, const api::LocalVolume& former);
// Returns a warning with the command that fills the successor: from the backup with `backup_id`, or
// from `former` itself if that ID is empty.
std::string SuccessorWarning(const Reader& store, const api::LocalVolume& former,
                             const std::string& backup_id);

}  // namespace swarm::backup
