// For plugins whose programs outlive swarmd as tasks do, and so must end when the tasks must.
#pragma once

namespace swarm::own_tasks {

// Provide it in the scope kNode. The agent calls every provider.
// Threading: [any]. It must not block.
class Departure {
 public:
  static constexpr const char* kRole = "swarmd.departure/1";

  virtual ~Departure() = default;
  // The node has removed its tasks because it leaves, or ends them because the cluster refuses it.
  virtual void OnDeparture() noexcept = 0;
};

}  // namespace swarm::own_tasks
