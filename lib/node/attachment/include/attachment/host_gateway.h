// What `host-gateway` in the hosts of a service stands for.
#pragma once

#include <string>

#include "swarm/export.h"

namespace swarm::attachment {

// Optional, for TaskNetworks. Threading: [any]; no call blocks.
class SWARM_EXPORT HostGateway {
 public:
  virtual ~HostGateway() = default;
  // The address at which tasks reach their machine. It is known once a task is connected.
  virtual std::string HostAddress() noexcept = 0;
};

}  // namespace swarm::attachment
