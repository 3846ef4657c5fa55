// An optional second interface of a Consensus (dynamic_cast) whose log is kept by a service outside
// the cluster. Its managers need no majority: any one of them can lead while it reaches the
// service.
#pragma once

#include "swarm/export.h"
#include "swarm/status.h"

namespace swarm {

// Threading: [any].
class SWARM_EXPORT ExternalLog {
 public:
  virtual ~ExternalLog() = default;
  // OK while this manager can use the service. Otherwise it says what is wrong and what to do, for
  // callers who find no leader.
  virtual Status Availability() const noexcept = 0;
};

}  // namespace swarm
