// The flags for a cluster's settings, which `init` and `cluster update` have in common.
#pragma once

#include <vector>

#include "cli/command.h"

namespace swarm::ctl {

std::vector<FlagSpec> ClusterSettingFlags();
// Changes the settings whose flags were given, and reads the files that these name.
Status SetClusterSettings(Invocation& run, pb::ClusterSpec* spec);
// Checks that the nodes support --encrypt. A Docker Engine would store it unchecked.
Status CheckNodesCanEncrypt(Invocation& run);

}  // namespace swarm::ctl
