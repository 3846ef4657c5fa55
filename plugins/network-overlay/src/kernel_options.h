// Detects which options the kernel was built with. Each option is tried in a new network namespace,
// because few kernels show their configuration, and a module may not be installed. An option that
// cannot be tried, as without root, does not count as missing. Threading: [blocking].
#pragma once

#include <string>
#include <vector>

namespace swarm::network_overlay {

// The tasks' networks also work without these features.
struct OptionalFeatures {
  bool timeouts = true;  // nftables supports `ct timeout`
  bool sockets = true;   // nftables supports `socket transparent`
  bool bridge_tables = true;
};
// Only the first call asks the kernel.
OptionalFeatures KernelFeatures();

// Returns the missing options that the tasks' networks need, such as "CONFIG_VETH".
std::vector<std::string> MissingKernelOptions();

}  // namespace swarm::network_overlay
