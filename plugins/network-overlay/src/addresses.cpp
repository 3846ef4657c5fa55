#include "addresses.h"

#include <arpa/inet.h>

#include <array>
#include <charconv>
#include <cstdio>

namespace swarm::network_overlay {

std::optional<std::uint32_t> ParseAddress(std::string_view text) {
  in_addr address{};
  if (inet_pton(AF_INET, std::string(text).c_str(), &address) != 1) return std::nullopt;
  return ntohl(address.s_addr);
}

std::string AddressText(std::uint32_t address) {
  const in_addr raw{htonl(address)};
  std::array<char, INET_ADDRSTRLEN> text{};
  inet_ntop(AF_INET, &raw, text.data(), text.size());
  return text.data();
}

std::string WithoutPrefix(std::string_view address) {
  return std::string(address.substr(0, address.find('/')));
}

bool Contains(std::string_view subnet, std::string_view address) {
  const std::size_t slash = subnet.find('/');
  if (slash == std::string_view::npos) return false;
  const auto begin = ParseAddress(subnet.substr(0, slash));
  const auto one = ParseAddress(WithoutPrefix(address));
  unsigned bits = 0;
  const std::string_view length = subnet.substr(slash + 1);
  const auto [end, error] = std::from_chars(length.data(), length.data() + length.size(), bits);
  if (!begin || !one || error != std::errc() || end != length.data() + length.size() || bits > 32) {
    return false;
  }
  const std::uint32_t mask = bits == 0 ? 0 : ~std::uint32_t{0} << (32 - bits);
  return (*begin & mask) == (*one & mask);
}

std::string MacOf(std::string_view address) {
  const std::uint32_t value = ParseAddress(WithoutPrefix(address)).value_or(0);
  std::array<char, 18> text{};
  std::snprintf(text.data(), text.size(), "02:42:%02x:%02x:%02x:%02x", value >> 24,
                value >> 16 & 0xff, value >> 8 & 0xff, value & 0xff);
  return text.data();
}

}  // namespace swarm::network_overlay
