#include "constraint/constraint.h"

namespace swarm::constraint {
namespace {

// ::ffff:0:0/96 holds the IPv4 addresses.
base::IpPrefix Unmapped(const base::IpPrefix& prefix) {
  static const base::IpPrefix kMapped = *base::IpPrefix::Parse("::ffff:0:0/96");
  if (prefix.bits < kMapped.bits || !kMapped.Contains(prefix.address)) return prefix;
  return {prefix.address.number(), prefix.bits - kMapped.bits};
}

}  // namespace

std::optional<base::IpAddress> ParseAddress(std::string_view text) {
  const auto address = base::IpAddress::Parse(text);
  return address ? std::optional(Unmapped(*address).address) : std::nullopt;
}

std::optional<base::IpPrefix> ParseSubnet(std::string_view text) {
  const auto prefix = text.find('/') == text.npos ? std::nullopt : base::IpPrefix::Parse(text);
  return prefix ? std::optional(Unmapped(*prefix)) : std::nullopt;
}

}  // namespace swarm::constraint
