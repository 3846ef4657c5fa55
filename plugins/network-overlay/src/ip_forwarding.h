// Whether a host forwards packets, and for whom. Free of the core, for the helper program too.
#pragma once

#include <string>

namespace swarm::network_overlay {

// Files below /proc/sys.
inline constexpr const char* kForwarding = "net/ipv4/ip_forward";
inline constexpr const char* kIpv6Forwarding = "net/ipv6/conf/all/forwarding";

// The kernel forwards with any value but 0. Switches write 2 and everybody else writes 1, so the
// setting itself says who needs it: after a restart, and to all switches of the host.
enum class IpForwarding : char { kOff = '0', kForAll = '1', kForTasks = '2' };

// All work in the namespace of the calling thread.
IpForwarding ReadForwarding(bool ipv6);
// Whether the operator lets the host forward what comes in at this interface.
bool ForwardsFrom(bool ipv6, const std::string& interface);
// Keeps what the operator has turned on for single interfaces. False: errno says why.
bool WriteForwarding(bool ipv6, IpForwarding value);

}  // namespace swarm::network_overlay
