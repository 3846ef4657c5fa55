// What the kernel remembers of connections.
#pragma once

#include <absl/functional/function_ref.h>

#include <cstdint>
#include <string>
#include <vector>

#include "base/ip_address.h"
#include "swarm/status.h"

namespace swarm::links {

enum class Connections { kAll, kUdp };

// Forgets connections from or to the addresses, before or after translation, in the namespace of
// the calling thread. Returns how many there were. Closed connections of TCP stay.
Result<int> ForgetConnections(const std::vector<std::string>& addresses,
                              Connections which = Connections::kAll);

struct UdpFlow {
  base::IpAddress destination;  // with `port`: of the first packet, before translation
  std::uint16_t port = 0;
  base::IpAddress reply_source;  // both as answers arrive
  base::IpAddress reply_destination;
};

// Forgets the flows of that family for which `stale` is true, in the same namespace.
Status ForgetUdpFlows(bool ipv6, absl::FunctionRef<bool(const UdpFlow&)> stale);

}  // namespace swarm::links
