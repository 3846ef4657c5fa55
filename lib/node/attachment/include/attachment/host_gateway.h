// Provides the address that `host-gateway` stands for in a service's extra hosts.
#pragma once

#include <string>

#include "swarm/export.h"

namespace swarm::attachment {

// An optional interface of a network plugin (TaskNetworks). Threading: [any]; no call blocks.
class SWARM_EXPORT HostGateway {
 public:
  virtual ~HostGateway() = default;
  // Returns the address at which tasks reach their machine. It is known once a task is connected.
  virtual std::string HostAddress() noexcept = 0;
};

}  // namespace swarm::attachment
