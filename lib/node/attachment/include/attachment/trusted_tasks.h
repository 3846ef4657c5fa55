// Lets the gateway's reverse proxy on this node recognize the tasks of trusted services by their
// source address. All other tasks share a different source address.
#pragma once

#include <set>
#include <string>

#include "swarm/export.h"

namespace swarm::attachment {

inline constexpr char kTrustedTaskAddress[] = "169.254.63.255";

// An optional interface of a network plugin (TaskNetworks). Threading: [any]; no call blocks.
class SWARM_EXPORT TrustedTasks {
 public:
  virtual ~TrustedTasks() = default;
  // From now on, the tasks of these services reach the ports 80 and 443 of their own machine from
  // kTrustedTaskAddress. Until the first call, the services that the previous swarmd set stay
  // trusted.
  virtual void TrustServices(std::set<std::string> names) noexcept = 0;
};

}  // namespace swarm::attachment
