// Finds the deployed services that a command of `swarmctl compose` acts on.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/command.h"
#include "compose/project.h"

namespace swarm::ctl {

struct Selection {
  std::string stack;
  // Absent if only the project's name is known. Its commands then act on the whole stack.
  std::optional<compose::Project> project;
  // The services that were named, or else those of the active profiles.
  std::vector<pb::Service> services;
  // The stack's services that the files do not define in any profile.
  std::vector<pb::Service> orphans;
  // All services of the stack, including the jobs of `run`.
  std::vector<pb::Service> all;
};

// `keys` are names of services as in the files. It is an error if the project has no such service,
// but not if the service is not deployed. The jobs of `run` are never selected.
Result<Selection> SelectServices(Invocation& run, const std::vector<std::string>& keys);

// The service's name in the files.
std::string ServiceKey(const pb::Service& service);

}  // namespace swarm::ctl
