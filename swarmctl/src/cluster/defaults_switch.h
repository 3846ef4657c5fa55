// swarmctl cluster update --defaults.
#pragma once

#include <string>

#include "cli/command.h"

namespace swarm::ctl {

// Puts the number of --defaults into `spec`, and returns the lines that say what this changes in
// `cluster`. Fails if a manager is too old.
Result<std::string> PlanDefaults(Invocation& run, const pb::Cluster& cluster,
                                 pb::ClusterSpec* spec);

// For a cluster of version 3, which a manager that is too old or lacks the plugin can join later.
void WarnIfDefaultsAreIgnored(Invocation& run, const pb::ListNodesResponse& nodes);

}  // namespace swarm::ctl
