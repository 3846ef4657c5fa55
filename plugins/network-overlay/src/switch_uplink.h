// What connects the switch (the network namespace that carries the tasks' traffic, see switch.h)
// with its host: the tasks' gateway bridge, the uplink (a veth pair), and the rules that both need.
#pragma once

#include <string>

#include "ip_forwarding.h"
#include "links/prefix.h"
#include "swarm/log.h"
#include "swarm/status.h"
#include "switch_kernel.h"

namespace swarm::network_overlay {

struct UplinkEnds {
  std::uint32_t host = 0;
  std::uint32_t inside = 0;
};

// Each of these functions creates what is missing. `gateway` has the gateway's own address.
Status PrepareSwitch(SwitchKernel& kernel, const links::Prefix& gateway);
Result<UplinkEnds> ConnectUplink(SwitchKernel& kernel, const std::string& name);
Status MakeUplinkRules(SwitchKernel& kernel, const std::string& name, const UplinkEnds& ends,
                       const links::Prefix& gateway);

// Restores the host's end, which a network manager may have taken down or stripped of addresses.
Status RepairUplink(SwitchKernel& kernel, const std::string& name, const UplinkEnds& ends,
                    bool ipv6);

// Gives the gateway and the uplink the IPv6 twins of their addresses (see addresses.h).
Status ConnectIpv6(SwitchKernel& kernel, const std::string& name, const UplinkEnds& ends,
                   const links::Prefix& gateway);

// Turns forwarding on where it is off, but only for packets from or to a switch. `guard` holds the
// restricting rules that the last call has installed.
Status TurnOnForwarding(const SwitchKernel& kernel, const std::string& name, bool ipv6,
                        std::string& guard, const Logger& log);

}  // namespace swarm::network_overlay
