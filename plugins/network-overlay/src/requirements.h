// Tests what the tasks' networks need of this machine, without changing it. Errors say what is
// missing.
// Threading: [blocking].
#pragma once

#include <cstdint>
#include <string>

#include "machine_check/check.h"

namespace swarm::network_overlay {

// Checks what every task needs: privileges, namespaces, bridges, veth pairs and nftables.
Status CheckSwitch();
// These two check what overlay networks also need to reach other nodes: VXLAN, and a free gossip
// port at this address.
Status CheckTunnels();
Status CheckPortIsFree(const std::string& address, std::uint16_t port);
// Whether the kernel has IPsec with the cipher of encrypted networks.
Status CheckEncryption();

void CheckMachine(const Settings& settings, machine_check::Report& report);

}  // namespace swarm::network_overlay
