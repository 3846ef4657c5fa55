// Addresses as text.
//
// Managers give tasks IPv4 addresses only. Where a task needs IPv6, it has a *twin* of its address:
// the IPv4 address in the last 32 bits of an IPv6 subnet. So no node has to ask for it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "links/prefix.h"

namespace swarm::network_overlay {

// Of IPv4.
std::optional<std::uint32_t> ParseAddress(std::string_view text);
// Which family the text is meant to be of. It is not checked.
inline bool IsIpv6(std::string_view address) { return address.find(':') != address.npos; }

// Also true for what is no address.
bool IsLoopback(std::string_view address);
// "10.0.1.7" of "10.0.1.7/24".
std::string WithoutPrefix(std::string_view address);
// Whether an address, with or without a prefix length, lies in "10.0.1.0/24".
bool Contains(std::string_view subnet, std::string_view address);

// "02:42:0a:00:01:07": the rule of Docker Engines. An address that moves keeps its MAC, so nobody's
// ARP table gets old.
std::string MacOf(std::string_view address);

// The longest prefix of a subnet that has room for twins.
inline constexpr int kTwinPrefix = 96;
// Has the twins at the gateway, on the uplink and on the ingress network.
base::IpPrefix OwnIpv6Subnet();
base::IpPrefix OwnTwin(const links::Prefix& address);
// With a prefix length if `address` has one. Empty if it is no IPv4 address.
std::string Twin(const base::IpPrefix& subnet, std::string_view address);

}  // namespace swarm::network_overlay
