// Tasks whose namespace also has networks of a container engine, such as macvlan.
#pragma once

#include <string>
#include <vector>

#include "switch_task.h"

namespace swarm::network_overlay {

// Numbers the veth pairs in `cables` after the engine's interfaces (eth1 follows eth0), and leaves
// the engine's default route in place, as Docker does. Returns the IPv4 destinations of the
// engine's routes.
Result<std::vector<links::Prefix>> FitBesideOtherNetworks(SwitchKernel& kernel,
                                                          const links::NetworkNamespace& task,
                                                          std::vector<VethPair>& cables);

// Returns a script that replaces a table of the switch. A task would answer some clients of its
// published ports through the engine's networks, so the source address of those clients is
// translated to the gateway's.
std::string OtherNetworksRules(const std::vector<const PluggedTask*>& tasks);

}  // namespace swarm::network_overlay
