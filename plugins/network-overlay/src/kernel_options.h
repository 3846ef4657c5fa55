// Which options the kernel was built with. Each is tried in a new network namespace, because few
// kernels show their configuration, and a module may not be installed. An option that cannot be
// tried, as without root, does not count as missing. Threading: [blocking].
#pragma once

#include <string>
#include <vector>

namespace swarm::network_overlay {

// A switch does without these.
struct OptionalFeatures {
  bool timeouts = true;  // `ct timeout`
  bool sockets = true;   // `socket transparent`
  bool bridge_tables = true;
};
// Only the first call asks the kernel.
OptionalFeatures KernelFeatures();

// Those that a switch needs, such as "CONFIG_VETH".
std::vector<std::string> MissingKernelOptions();

}  // namespace swarm::network_overlay
