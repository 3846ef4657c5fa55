// Parses the numbers in the entries of the network labels.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace swarm::network_report {

// Returns the number after the prefix `kind`, such as 1450 for "mtu/1450", or else nothing.
inline std::optional<int> NumberAfter(const std::string& what, std::string_view kind) {
  if (!what.starts_with(kind)) return std::nullopt;
  const std::string digits = what.substr(kind.size());
  if (digits.empty() || digits.size() > 5 ||
      digits.find_first_not_of("0123456789") != std::string::npos) {
    return std::nullopt;
  }
  return std::stoi(digits);
}

// Returns the tunnel's overhead per packet, in bytes.
inline int TunnelBytesAt(const std::string& address) {
  constexpr int kOverIpv4 = 50;
  constexpr int kOverIpv6 = 70;
  return !address.contains(':') ? kOverIpv4 : kOverIpv6;
}

}  // namespace swarm::network_report
