// Tries what networks need of this machine, and changes nothing on it. Errors say what is missing.
// Threading: [blocking].
#pragma once

#include <cstdint>
#include <string>

#include "machine_check/check.h"

namespace swarm::network_overlay {

// What every task needs: rights, namespaces, bridges, veth pairs and nftables.
Status CheckSwitch();
// What overlay networks need besides, to reach other nodes: VXLAN, and that no other program has
// the port for gossip at this address.
Status CheckTunnels();
Status CheckPortIsFree(const std::string& address, std::uint16_t port);
// Whether the kernel has IPsec with the cipher of encrypted networks.
Status CheckEncryption();

void CheckMachine(const Settings& settings, machine_check::Report& report);

}  // namespace swarm::network_overlay
