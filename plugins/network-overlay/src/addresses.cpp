#include "addresses.h"

namespace swarm::network_overlay {

std::optional<std::uint32_t> ParseAddress(std::string_view text) {
  const auto address = links::IpAddress::Parse(text);
  if (!address || address->ipv6()) return std::nullopt;
  return address->number();
}

bool IsLoopback(std::string_view address) {
  const auto parsed = links::IpAddress::Parse(address);
  return !parsed || parsed->loopback();
}

std::string WithoutPrefix(std::string_view address) {
  return std::string(address.substr(0, address.find('/')));
}

std::string HostOf(std::string_view address) {
  if (address.starts_with('[')) return std::string(address.substr(1, address.find(']') - 1));
  const std::size_t colon = address.rfind(':');
  return std::string(address.find(':') == colon ? address.substr(0, colon) : address);
}

bool Contains(std::string_view subnet, std::string_view address) {
  const auto all = links::ParsePrefix(subnet);
  const auto one = links::ParsePrefix(address);
  return subnet.find('/') != subnet.npos && all && one && all->Contains(one->address);
}

std::string MacOf(std::string_view address) {
  return links::MacOf(ParseAddress(WithoutPrefix(address)).value_or(0));
}

// A unique local address (RFC 4193) that spells "swarm".
links::IpPrefix OwnIpv6Subnet() { return *links::IpPrefix::Parse("fd73:7761:726d::/96"); }

links::IpPrefix OwnTwin(const links::Prefix& address) {
  return {OwnIpv6Subnet().address.WithNumber(address.address), kTwinPrefix + address.bits};
}

std::string Twin(const links::IpPrefix& subnet, std::string_view address) {
  const auto parsed = links::ParsePrefix(address);
  if (!parsed) return "";
  const links::IpPrefix twin(subnet.address.WithNumber(parsed->address),
                             kTwinPrefix + parsed->bits);
  return address.find('/') == address.npos ? twin.address.ToString() : twin.ToString();
}

}  // namespace swarm::network_overlay
