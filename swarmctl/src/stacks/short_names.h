// Finds a service by the short names that Compose users know, such as "db".
#pragma once

#include <optional>
#include <string>

#include "cli/command.h"
#include "swarm/status.h"

namespace swarm::ctl {

// Returns the stack service that has this `container_name`, network alias or key under `services`,
// or nullopt.
// Several matches are an error. In a project's folder, a key refers to that project's service.
Result<std::optional<pb::Service>> FindServiceByShortName(Invocation& run, const std::string& name);

}  // namespace swarm::ctl
