// Whether a host forwards packets, and for whom. Free of the core, for the helper program too.
#pragma once

namespace swarm::network_overlay {

// Files below /proc/sys.
inline constexpr const char* kForwarding = "net/ipv4/ip_forward";
inline constexpr const char* kIpv6Forwarding = "net/ipv6/conf/all/forwarding";

// The kernel forwards with any value but 0. Switches write 2 and everybody else writes 1, so the
// setting itself says who needs it: after a restart, and to all switches of the host.
enum class IpForwarding : char { kOff = '0', kForAll = '1', kForTasks = '2' };

// Both work in the namespace of the calling thread.
IpForwarding ReadForwarding(bool ipv6);
// False: errno says why.
bool WriteForwarding(bool ipv6, IpForwarding value);

}  // namespace swarm::network_overlay
