// IPv4 addresses with a prefix length, as in "10.0.1.7/24", in a form that allows arithmetic.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/ip_address.h"

namespace swarm::links {

struct Prefix {
  std::uint32_t address = 0;  // 10.0.1.7 is 0x0a000107
  int bits = 32;

  std::uint32_t mask() const { return bits == 0 ? 0 : ~std::uint32_t{0} << (32 - bits); }
  bool Contains(std::uint32_t other) const { return ((address ^ other) & mask()) == 0; }
  // Returns the subnet: 10.0.1.0/24 for 10.0.1.7/24.
  Prefix Subnet() const { return {address & mask(), bits}; }
  std::string ToString() const;  // such as "10.0.1.7/24"
  operator base::IpPrefix() const { return {address, bits}; }

  friend bool operator==(const Prefix&, const Prefix&) = default;
};

// Without "/", the prefix length is 32.
std::optional<Prefix> ParsePrefix(std::string_view text);
std::string AddressText(std::uint32_t address);
// Returns the MAC that overlay networks give to an address: "02:42:0a:00:01:07".
std::string MacOf(std::uint32_t address);

}  // namespace swarm::links
