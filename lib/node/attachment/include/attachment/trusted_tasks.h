// Lets the node's proxy tell the tasks of some services from all others, which share one address.
#pragma once

#include <set>
#include <string>

#include "swarm/export.h"

namespace swarm::attachment {

inline constexpr char kTrustedTaskAddress[] = "169.254.63.255";

// Optional, for TaskNetworks. Threading: [any]; no call blocks.
class SWARM_EXPORT TrustedTasks {
 public:
  virtual ~TrustedTasks() = default;
  // From now on, the tasks of these services reach the ports 80 and 443 of their own machine from
  // kTrustedTaskAddress. Until the first call, the choice of an earlier swarmd holds.
  virtual void TrustServices(std::set<std::string> names) noexcept = 0;
};

}  // namespace swarm::attachment
