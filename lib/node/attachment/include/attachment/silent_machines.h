// Lets plugins learn from the node's networks that another machine is unreachable ("silent").
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "swarm/export.h"
#include "swarm/runtime.h"

namespace swarm::attachment {

// A machine whose kernel does not answer. A machine that is only busy, or whose swarmd is
// restarting, is not reported, because its kernel still answers.
struct SilentMachine {
  std::string address;
  SteadyTime since;  // the machine has been unreachable since this time, or longer
  // True if the machine answered this node before, and other nodes have also failed to reach it for
  // some seconds. Only managers get confirmed reports. An unconfirmed report is always about a
  // manager's machine, which this node has failed to reach once.
  bool confirmed = false;
  bool answers_again = false;  // withdraws an earlier confirmation
};

// Optional: a network plugin (TaskNetworks) that also derives from this class reports unreachable
// machines.
// Threading: [any]. A watcher runs on any thread, and must not block.
class SWARM_EXPORT SilentMachines {
 public:
  using Watcher = std::function<void(const SilentMachine&)>;

  virtual ~SilentMachines() = default;
  // Calls the watcher for each report, for as long as the watcher exists. Machines that were just
  // confirmed as unreachable are reported at once.
  virtual void WatchMachines(std::weak_ptr<Watcher> watcher) noexcept = 0;
};

}  // namespace swarm::attachment
