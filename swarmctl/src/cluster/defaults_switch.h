// swarmctl cluster update --defaults. A cluster's "defaults" are a numbered set of default
// behaviours. With defaults 3, for example, tasks wait for the node that has their local volumes.
#pragma once

#include <string>

#include "cli/command.h"

namespace swarm::ctl {

// Stores the number given with --defaults in `spec`, and returns a text that explains what this
// changes in `cluster`. Fails if a manager is too old.
Result<std::string> PlanDefaults(Invocation& run, const pb::Cluster& cluster,
                                 pb::ClusterSpec* spec);

// Warns if a manager ignores defaults 3. A manager that is too old, or lacks the plugin
// local-volumes, can still join after the cluster has switched to these defaults.
void WarnIfDefaultsAreIgnored(Invocation& run, const pb::ListNodesResponse& nodes);

}  // namespace swarm::ctl
