#include "links/prefix.h"

#include <arpa/inet.h>

#include <array>
#include <charconv>
#include <cstdio>

namespace swarm::links {

std::string Prefix::ToString() const { return AddressText(address) + "/" + std::to_string(bits); }

std::optional<Prefix> ParsePrefix(std::string_view text) {
  Prefix out;
  const std::size_t slash = text.find('/');
  const std::string address(text.substr(0, slash));
  in_addr parsed{};
  if (address.size() != std::string_view(address.c_str()).size() ||
      inet_pton(AF_INET, address.c_str(), &parsed) != 1) {
    return std::nullopt;
  }
  out.address = ntohl(parsed.s_addr);
  if (slash == std::string_view::npos) return out;
  const std::string_view bits = text.substr(slash + 1);
  const auto [end, error] = std::from_chars(bits.data(), bits.data() + bits.size(), out.bits);
  if (error != std::errc{} || end != bits.data() + bits.size() || out.bits < 0 || out.bits > 32) {
    return std::nullopt;
  }
  return out;
}

std::string AddressText(std::uint32_t address) {
  std::array<char, INET_ADDRSTRLEN> text{};
  const in_addr raw{htonl(address)};
  inet_ntop(AF_INET, &raw, text.data(), text.size());
  return text.data();
}

std::string MacOf(std::uint32_t address) {
  std::array<char, 18> text{};
  std::snprintf(text.data(), text.size(), "02:42:%02x:%02x:%02x:%02x", address >> 24,
                address >> 16 & 0xff, address >> 8 & 0xff, address & 0xff);
  return text.data();
}

}  // namespace swarm::links
