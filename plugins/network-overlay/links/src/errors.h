// What the kernel has refused, as a Status.
#pragma once

#include <string>

#include "swarm/status.h"

namespace swarm::links {

// "cannot <what>: <the text of the error>". `error` is an errno.
Status Refusal(int error, const std::string& what);

}  // namespace swarm::links
