// The names that a Compose project's README uses for its containers.
#pragma once

#include <optional>
#include <string>

#include "cli/command.h"
#include "swarm/status.h"

namespace swarm::ctl {

// Returns the service of a stack that has this `container_name`, network alias or key, or nothing.
// It is an error if there are several. In a project's folder, a key means that project's service.
Result<std::optional<pb::Service>> FindServiceByShortName(Invocation& run, const std::string& name);

}  // namespace swarm::ctl
