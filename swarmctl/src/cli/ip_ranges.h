// IP addresses and subnets in flags.
#pragma once

#include <string>

#include "base/ip_address.h"
#include "swarm/status.h"

namespace swarm::ctl {

inline bool IsIp(const std::string& text) { return base::IpAddress::Parse(text).has_value(); }

// The length of the prefix must be given. The error has Go's text.
inline Result<base::IpPrefix> ParseCidr(const std::string& text) {
  const auto prefix = base::IpPrefix::Parse(text);
  if (prefix && text.find('/') != std::string::npos) return *prefix;
  return Status(Code::kInvalidArgument, "invalid CIDR address: " + text);
}

}  // namespace swarm::ctl
