// Runs a program of the host's firewall. Free of the core, for the helper program too.
#pragma once

#include <string>
#include <vector>

namespace swarm::network_overlay {

struct CommandResult {
  bool ok = false;
  std::string output;  // of both kinds
  bool installed = true;
};

// In the namespace of the calling thread, which waits for at most 10 seconds.
CommandResult RunFirewallCommand(std::vector<std::string> words);

}  // namespace swarm::network_overlay
