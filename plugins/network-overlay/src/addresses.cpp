#include "addresses.h"

namespace swarm::network_overlay {

std::optional<std::uint32_t> ParseAddress(std::string_view text) {
  const auto address = base::IpAddress::Parse(text);
  if (!address || address->ipv6()) return std::nullopt;
  return address->number();
}

bool IsLoopback(std::string_view address) {
  const auto parsed = base::IpAddress::Parse(address);
  return !parsed || parsed->loopback();
}

std::string WithoutPrefix(std::string_view address) {
  return std::string(address.substr(0, address.find('/')));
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
base::IpPrefix OwnIpv6Subnet() { return *base::IpPrefix::Parse("fd73:7761:726d::/96"); }

base::IpPrefix OwnTwin(const links::Prefix& address) {
  return {OwnIpv6Subnet().address.WithNumber(address.address), kTwinPrefix + address.bits};
}

std::string Twin(const base::IpPrefix& subnet, std::string_view address) {
  const auto parsed = links::ParsePrefix(address);
  if (!parsed) return "";
  const base::IpPrefix twin(subnet.address.WithNumber(parsed->address), kTwinPrefix + parsed->bits);
  return address.find('/') == address.npos ? twin.address.ToString() : twin.ToString();
}

}  // namespace swarm::network_overlay
