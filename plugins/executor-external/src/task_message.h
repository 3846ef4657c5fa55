// What a task of the cluster is in the words of the protocol. Threading: [any]; pure functions.
#pragma once

#include <chrono>
#include <csignal>
#include <string>
#include <vector>

#include "swarm/executor.h"
#include "swarm_executor.pb.h"

namespace swarm::executor_external {

namespace wire = ::swarmd::executor::v1;

struct TaskPlan {
  // Without the data of secrets and configs, which come from these IDs, in the same order.
  wire::Task message;
  std::vector<std::string> secret_ids;
  std::vector<std::string> config_ids;
  int stop_signal = SIGTERM;
  Duration grace = std::chrono::seconds(10);
  pb::PortStatus ports;
};

// Unimplemented names what the task asks for and the protocol cannot say.
Result<TaskPlan> PlanOf(const pb::Task& task);

// Whether the program has named this optional field of a task.
bool Applies(const wire::Description& program, const std::string& field);

// The message for this program. Unimplemented if the task needs a field that it does not apply.
// `dependencies` may be null.
Result<wire::Task> MessageFor(const wire::Description& program, const TaskPlan& plan,
                              const Dependencies* dependencies);

}  // namespace swarm::executor_external
