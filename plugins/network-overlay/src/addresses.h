// Helpers for IP addresses in text form.
//
// Managers give tasks IPv4 addresses only. Where a task needs IPv6, it has a *twin* of its address:
// the IPv4 address in the last 32 bits of an IPv6 subnet. So every node can compute the twin.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "links/prefix.h"

namespace swarm::network_overlay {

// Parses an IPv4 address.
std::optional<std::uint32_t> ParseAddress(std::string_view text);
// Guesses the family from the text, without validating the address.
inline bool IsIpv6(std::string_view address) { return address.find(':') != address.npos; }

// Returns true for a loopback address, and also for text that is not an address.
bool IsLoopback(std::string_view address);
// Returns "10.0.1.7" for "10.0.1.7/24".
std::string WithoutPrefix(std::string_view address);
// Whether an address, with or without a prefix length, lies in "10.0.1.0/24".
bool Contains(std::string_view subnet, std::string_view address);

// Derives a MAC such as "02:42:0a:00:01:07" from the address, as Docker Engines do. An address that
// moves keeps its MAC, so no ARP entry becomes stale.
std::string MacOf(std::string_view address);

// The longest prefix of a subnet that has room for twins.
inline constexpr int kTwinPrefix = 96;
// The subnet of the twins that swarmd uses internally: on the tasks' gateway bridge, on the uplink
// to the host (both in switch.h) and on the ingress network.
base::IpPrefix OwnIpv6Subnet();
base::IpPrefix OwnTwin(const links::Prefix& address);
// Returns the twin, with a prefix length if `address` has one, or "" if `address` is not IPv4.
std::string Twin(const base::IpPrefix& subnet, std::string_view address);

}  // namespace swarm::network_overlay
