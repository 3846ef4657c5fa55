// What a task of the cluster is in the words of the protocol. Threading: [any]; pure functions.
#pragma once

#include <chrono>
#include <csignal>
#include <string>
#include <vector>

#include "supervisor/plan.h"
#include "swarm/executor.h"
#include "swarm_executor.pb.h"
#include "volumes/task_mounts.h"

namespace swarm::executor_external {

namespace wire = ::swarmd::executor::v1;

inline constexpr int kFirstOptionalField = 16;  // of Task

// Where the node keeps what it provides to tasks.
struct TaskPaths {
  std::string state;   // the executor's folder
  std::string mounts;  // in memory, so that no mount is in the way of the state folder's removal

  std::string Folder(const std::string& id) const { return state + "/tasks/" + id; }
  std::string Mounts(const std::string& id) const { return mounts + "/" + id; }
  std::string Namespace(const std::string& id) const { return Mounts(id) + "/net"; }
  std::string Root(const std::string& id) const { return Mounts(id) + "/root"; }
};

// A mount that becomes an entry of Task.volumes if the program names that field.
struct PlannedVolume {
  int mount = 0;  // its index in Task.mounts
  std::string path;
  volumes::NodeVolume volume;  // without a name if it goes with the task, or is borrowed
  bool borrowed = false;       // from another executor
  bool copy_image = true;
};

struct TaskPlan {
  // Without the data of secrets and configs, which come from these IDs, in the same order.
  wire::Task message;
  std::vector<std::string> secret_ids;
  std::vector<std::string> config_ids;
  int stop_signal = SIGTERM;
  Duration grace = std::chrono::seconds(10);
  pb::PortStatus ports;
  std::string hostname;  // on its own network, also if the service names none
  supervisor::PlanHealth health;
  std::vector<PlannedVolume> volumes;
  std::vector<std::string> bind_sources_to_create;
};

// Unimplemented names what the task asks for and the protocol cannot say. `networks` may be null.
Result<TaskPlan> PlanOf(const pb::Task& task, const TaskPaths& paths, const TaskNetworks* networks);

// Whether the program has named this optional field of a task.
bool Applies(const wire::Description& program, const std::string& field);
// Whether it has named this optional call.
bool Serves(const wire::Description& program, const std::string& call);

// The message for this program. Unimplemented if the task needs a field that it does not apply.
// `dependencies` may be null.
Result<wire::Task> MessageFor(const wire::Description& program, const TaskPlan& plan,
                              const Dependencies* dependencies);

}  // namespace swarm::executor_external
