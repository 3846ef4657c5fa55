#include "address.h"

#include <array>

#include "base/ip_address.h"

namespace swarm::allocator {
namespace {

constexpr int kByte = 8;

Address AddressOf(const base::IpAddress& ip) {
  Address address{ip.ipv6(), 0};
  for (std::size_t i = 0; i < ip.size(); ++i)
    address.value = (address.value << kByte) | ip.data()[i];
  return address;
}

Bits Mask(const Subnet& subnet) { return ~subnet.last(); }

}  // namespace

Bits Subnet::last() const {
  const int free = width() - prefix;
  return free == 128 ? ~Bits{0} : (Bits{1} << free) - 1;
}

bool Subnet::Contains(const Address& address) const {
  return address.six == base.six && (address.value & Mask(*this)) == base.value;
}

bool Subnet::Overlaps(const Subnet& other) const {
  return Contains(other.base) || other.Contains(base);
}

std::optional<Address> ParseAddress(std::string_view text) {
  const auto ip = base::IpAddress::Parse(text);
  return ip ? std::optional(AddressOf(*ip)) : std::nullopt;
}

std::optional<Subnet> ParseSubnet(std::string_view text) {
  const auto prefix = base::IpPrefix::Parse(text);
  if (!prefix || text.find('/') == text.npos) return std::nullopt;
  Subnet out{AddressOf(prefix->address), prefix->bits};
  out.base.value &= Mask(out);
  return out;
}

std::optional<Address> ParseEither(std::string_view text) {
  return ParseAddress(text.substr(0, text.find('/')));
}

std::string ToText(const Address& address) {
  std::array<unsigned char, 16> bytes{};
  const int count = address.six ? 16 : 4;
  Bits value = address.value;
  for (int i = count - 1; i >= 0; --i, value >>= kByte) {
    bytes[static_cast<std::size_t>(i)] = static_cast<unsigned char>(value & 0xff);
  }
  return base::IpAddress::FromBytes(bytes.data(), address.six).ToString();
}

std::string ToText(const Subnet& subnet) { return ToText(subnet.base, subnet); }

std::string ToText(const Address& address, const Subnet& subnet) {
  return ToText(address) + "/" + std::to_string(subnet.prefix);
}

}  // namespace swarm::allocator
