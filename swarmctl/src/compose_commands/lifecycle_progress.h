// What `swarmctl compose stop`, `start`, `restart`, `kill`, `rm` and `down` share.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "compose_commands/selection.h"
#include "lifecycle/stop_and_start.h"

namespace swarm::ctl {

// Returns the stack's services without the jobs of `run`.
Result<std::vector<pb::Service>> DeployedServices(Invocation& run, const std::string& stack);
// Like SelectServices with the command's arguments, and with the steps of the named services.
Result<Selection> SelectWithSteps(Invocation& run);
// Adds the orphans and the jobs of `run` to the services, if --remove-orphans asks for that.
Status IncludeOrphans(Invocation& run, Selection* selection);

// By the service's ID.
using ContainerNames = std::map<std::string, std::vector<std::string>>;
Result<ContainerNames> NamesOfContainers(Invocation& run, const std::vector<pb::Service>& services);
// Prints a line for each container that these services have now.
Result<LifecycleReport> ReportContainers(Invocation& run, const std::vector<pb::Service>& services);

}  // namespace swarm::ctl
