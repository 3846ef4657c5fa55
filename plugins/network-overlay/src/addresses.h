// IPv4 addresses as text.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace swarm::network_overlay {

std::optional<std::uint32_t> ParseAddress(std::string_view text);
std::string AddressText(std::uint32_t address);

// "10.0.1.7" of "10.0.1.7/24".
std::string WithoutPrefix(std::string_view address);
// Whether an address, with or without a prefix length, lies in "10.0.1.0/24".
bool Contains(std::string_view subnet, std::string_view address);

// "02:42:0a:00:01:07": the rule of Docker Engines. An address that moves keeps its MAC, so nobody's
// ARP table gets old.
std::string MacOf(std::string_view address);

}  // namespace swarm::network_overlay
