// What a node's networks know of other machines that answer nothing at all.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "swarm/export.h"
#include "swarm/runtime.h"

namespace swarm::attachment {

// Not even its kernel answers. So it is neither busy, nor does its swarmd restart.
struct SilentMachine {
  std::string address;
  SteadyTime since;  // at the latest
  // Only on managers: it answered this node before, and other nodes have also tried for some
  // seconds. Without that, it is the machine of a manager, and this node has tried once.
  bool confirmed = false;
  bool answers_again = false;  // which withdraws the confirmation
};

// Optional: TaskNetworks that also derive from it tell of such machines.
// Threading: [any]. A watcher runs on any thread, and must not block.
class SWARM_EXPORT SilentMachines {
 public:
  using Watcher = std::function<void(const SilentMachine&)>;

  virtual ~SilentMachines() = default;
  // Calls the watcher for as long as it exists, and at once for machines that were just confirmed.
  virtual void WatchMachines(std::weak_ptr<Watcher> watcher) noexcept = 0;
};

}  // namespace swarm::attachment
