// Optional for an Executor with a VolumeStore: its tasks are run by an external program, which may
// be on another machine and may keep their volumes itself.
#pragma once

#include "swarm/export.h"
#include "swarm/status.h"

namespace swarm::volumes {

class SWARM_EXPORT DelegatingStore {
 public:
  virtual ~DelegatingStore() = default;
  // [any] If this returns false, the executor's tasks get neither the store's volumes nor those of
  // other executors. Returns Unavailable until the external program has said which applies.
  virtual Result<bool> UsesNodeVolumes() const noexcept = 0;
};

}  // namespace swarm::volumes
