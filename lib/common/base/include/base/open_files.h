// The limit on open files. swarmd raises its own, but the programs that it runs get the one that it
// was started with: some use select, which fails for descriptors from 1,024.
#pragma once

#include <sys/resource.h>

#include <optional>

namespace swarm::base {

// Raises the soft limit to the hard one. Changes the environment, so call it before threads exist.
void RaiseOpenFileLimit();

// The limit for other programs; nothing if it is the one that this process has.
std::optional<rlimit> OriginalOpenFileLimit();

}  // namespace swarm::base
