// Converts kernel errors to a Status.
#pragma once

#include <string>

#include "swarm/status.h"

namespace swarm::links {

// Returns the error "cannot <what>: <the text of the error>". `error` is an errno.
Status KernelError(int error, const std::string& what);

}  // namespace swarm::links
