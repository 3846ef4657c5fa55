#include "links/prefix.h"

#include <array>
#include <cstdio>

namespace swarm::links {

std::string Prefix::ToString() const { return base::IpPrefix(address, bits).ToString(); }

std::optional<Prefix> ParsePrefix(std::string_view text) {
  const auto parsed = base::IpPrefix::Parse(text);
  if (!parsed || parsed->address.ipv6()) return std::nullopt;
  return Prefix{parsed->address.number(), parsed->bits};
}

std::string AddressText(std::uint32_t address) { return base::IpAddress(address).ToString(); }

std::string MacOf(std::uint32_t address) {
  std::array<char, 18> text{};
  std::snprintf(text.data(), text.size(), "02:42:%02x:%02x:%02x:%02x", address >> 24,
                address >> 16 & 0xff, address >> 8 & 0xff, address & 0xff);
  return text.data();
}

}  // namespace swarm::links
