#include "gossip/address.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include <array>

namespace swarm::gossip {
namespace {

constexpr std::size_t kIpv4Bytes = 4;
constexpr std::size_t kIpv6Bytes = 16;
// The prefix of an IPv4-mapped IPv6 address.
constexpr std::string_view kIpv4MappedPrefix("\0\0\0\0\0\0\0\0\0\0\xff\xff", 12);

std::string_view WithoutMappedPrefix(std::string_view bytes) {
  if (bytes.size() == kIpv6Bytes && bytes.starts_with(kIpv4MappedPrefix))
    bytes.remove_prefix(kIpv4MappedPrefix.size());
  return bytes;
}

}  // namespace

std::string AddressText(std::string_view bytes) {
  const std::string_view plain = WithoutMappedPrefix(bytes);
  if (plain.size() != kIpv4Bytes && plain.size() != kIpv6Bytes) return "";
  std::array<char, INET6_ADDRSTRLEN> text{};
  inet_ntop(plain.size() == kIpv4Bytes ? AF_INET : AF_INET6, plain.data(), text.data(),
            text.size());
  return text.data();
}

std::string AddressBytes(const std::string& text) {
  std::array<char, kIpv6Bytes> bytes{};
  if (inet_pton(AF_INET, text.c_str(), bytes.data()) == 1) return {bytes.data(), kIpv4Bytes};
  if (inet_pton(AF_INET6, text.c_str(), bytes.data()) != 1) return "";
  return std::string(WithoutMappedPrefix({bytes.data(), kIpv6Bytes}));
}

}  // namespace swarm::gossip
