// The limit on open files. swarmd raises its own limit, but the programs that it runs get the
// original limit, because some use select, which fails for descriptors above 1,023.
#pragma once

#include <sys/resource.h>

#include <optional>

namespace swarm::base {

// Raises the soft limit to the hard limit. It changes the environment, so call it before threads
// exist.
void RaiseOpenFileLimit();

// Returns the limit for child programs, or nothing if they can inherit this process's limit.
std::optional<rlimit> OriginalOpenFileLimit();

}  // namespace swarm::base
