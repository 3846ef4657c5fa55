// What the user's contexts know of a cluster's machines.
#pragma once

#include <map>
#include <string>
#include "cli/command.h"

namespace swarm::ctl {

// Addresses for ssh, by the ids of nodes.
using MachineAddresses = std::map<std::string, std::string>;

Result<MachineAddresses> SavedMachines(const Environment& environment,
                                       const std::string& cluster_id);

// Adds these to the cluster's contexts. Each then lists those of its machines that are managers.
Status SaveMachines(Invocation& run, const std::string& cluster_id, const MachineAddresses& added);

}  // namespace swarm::ctl
