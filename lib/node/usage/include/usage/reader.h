// The resource usage of tasks, as their nodes have reported it to the leader.
#pragma once

#include <string>
#include <vector>

#include "swarm/function.h"
#include "swarm/runtime.h"

namespace swarm::usage {

// The newest figures of one task.
struct TaskSample {
  std::string task_id;
  SteadyTime time;         // when the leader received the figures
  double cpu_seconds = 0;  // since the task started
  double memory_bytes = 0;
};

// plugins/usage provides this role in the scope kLeader. It may be absent, so name "usage" in the
// `after` of your unit, and do not require it.
// Threading: [any].
class UsageReader {
 public:
  static constexpr const char* kRole = "swarmd.usage/1";

  virtual ~UsageReader() = default;
  // Calls `done` on any thread, with a sample for each of the service's running tasks that has been
  // measured.
  virtual void ReadService(std::string service_id,
                           Function<void(std::vector<TaskSample>)> done) noexcept = 0;
};

}  // namespace swarm::usage
