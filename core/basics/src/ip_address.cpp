#include "base/ip_address.h"

#include <arpa/inet.h>

#include <charconv>
#include <cstring>

namespace swarm::base {

IpAddress::IpAddress(std::uint32_t number) {
  const std::uint32_t network_order = htonl(number);
  std::memcpy(bytes_.data(), &network_order, sizeof network_order);
}

std::optional<IpAddress> IpAddress::Parse(std::string_view text) {
  // Refuse zero bytes, because inet_pton would ignore the rest of the text.
  if (text.size() >= INET6_ADDRSTRLEN || text.find('\0') != text.npos) return std::nullopt;
  IpAddress out = Unspecified(text.find(':') != text.npos);
  if (inet_pton(out.family(), std::string(text).c_str(), out.bytes_.data()) != 1) {
    return std::nullopt;
  }
  return out;
}

IpAddress IpAddress::FromBytes(const void* bytes, bool ipv6) {
  IpAddress out = Unspecified(ipv6);
  std::memcpy(out.bytes_.data(), bytes, out.size());
  return out;
}

IpAddress IpAddress::Unspecified(bool ipv6) {
  IpAddress out;
  out.ipv6_ = ipv6;
  return out;
}

int IpAddress::family() const { return ipv6_ ? AF_INET6 : AF_INET; }

bool IpAddress::loopback() const {
  return ipv6_ ? *this == Unspecified(true).WithNumber(1) : bytes_[0] == 127;
}

bool IpAddress::multicast() const { return ipv6_ ? bytes_[0] == 0xff : bytes_[0] >> 4 == 14; }

std::uint32_t IpAddress::number() const {
  std::uint32_t network_order = 0;
  std::memcpy(&network_order, data() + size() - sizeof network_order, sizeof network_order);
  return ntohl(network_order);
}

IpAddress IpAddress::WithNumber(std::uint32_t number) const {
  IpAddress out = *this;
  std::memcpy(out.bytes_.data() + size() - sizeof number, IpAddress(number).data(), sizeof number);
  return out;
}

std::string IpAddress::ToString() const {
  std::array<char, INET6_ADDRSTRLEN> text{};
  inet_ntop(family(), data(), text.data(), text.size());
  return text.data();
}

std::optional<IpPrefix> IpPrefix::Parse(std::string_view text) {
  const std::size_t slash = text.find('/');
  const auto address = IpAddress::Parse(text.substr(0, slash));
  if (!address) return std::nullopt;
  IpPrefix out(*address);
  if (slash == text.npos) return out;
  const char* last = text.data() + text.size();
  const auto [end, error] = std::from_chars(text.data() + slash + 1, last, out.bits);
  if (error != std::errc{} || end != last || out.bits < 0 || out.bits > address->bits()) {
    return std::nullopt;
  }
  return out;
}

std::string IpPrefix::ToString() const { return address.ToString() + "/" + std::to_string(bits); }

bool IpPrefix::Overlaps(const IpPrefix& other) const {
  if (address.ipv6() != other.address.ipv6()) return false;
  for (int bit = 0; bit < bits && bit < other.bits; ++bit) {
    const int different = address.data()[bit / 8] ^ other.address.data()[bit / 8];
    if ((different & (0x80 >> (bit % 8))) != 0) return false;
  }
  return true;
}

bool IsPublicAddress(std::string_view text) {
  const auto address = IpAddress::Parse(text);
  if (!address || address->unspecified() || address->loopback()) return false;
  // Carriers and VPNs such as Tailscale use 100.64.0.0/10.
  for (const char* subnet : {"10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10",
                             "169.254.0.0/16", "fc00::/7", "fe80::/10"}) {
    if (IpPrefix::Parse(subnet)->Contains(*address)) return false;
  }
  return true;
}

}  // namespace swarm::base
