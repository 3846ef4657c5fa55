// Reads and sets the host's IP forwarding. Does not depend on the core, so the helper can use it.
#pragma once

#include <string>

namespace swarm::network_overlay {

// Files below /proc/sys.
inline constexpr const char* kForwarding = "net/ipv4/ip_forward";
inline constexpr const char* kIpv6Forwarding = "net/ipv6/conf/all/forwarding";

// The kernel forwards with any value but 0. swarmd writes 2 and other programs write 1, so the
// value shows who needs forwarding, even to a restarted swarmd or another swarmd on this host.
enum class IpForwarding : char { kOff = '0', kForAll = '1', kForTasks = '2' };

// All functions work in the namespace of the calling thread.
IpForwarding ReadForwarding(bool ipv6);
// Whether the operator lets the host forward what comes in at this interface.
bool ForwardsFrom(bool ipv6, const std::string& interface);
// Preserves what the operator has enabled for single interfaces. On failure, sets errno and returns
// false.
bool WriteForwarding(bool ipv6, IpForwarding value);

}  // namespace swarm::network_overlay
