// Notifies plugins when the node departs from its cluster. It is for plugins whose programs keep
// running without swarmd, as tasks do. Such programs must be stopped together with the tasks.
#pragma once

namespace swarm::own_tasks {

// Provide it in the scope kNode. The agent calls every provider.
// Threading: [any]. OnDeparture must not block.
class Departure {
 public:
  static constexpr const char* kRole = "swarmd.departure/1";

  virtual ~Departure() = default;
  // Is called when the node has removed its tasks to leave the cluster, or stops them because the
  // cluster refuses the node.
  virtual void OnDeparture() noexcept = 0;
};

}  // namespace swarm::own_tasks
