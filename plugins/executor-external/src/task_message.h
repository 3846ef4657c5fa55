// Translates a cluster task into the protocol's Task message. Threading: [any]; pure functions.
#pragma once

#include <chrono>
#include <csignal>
#include <string>
#include <vector>

#include "model/lifecycle.h"
#include "supervisor/plan.h"
#include "swarm/executor.h"
#include "swarm_executor.pb.h"
#include "volumes/task_mounts.h"

namespace swarm::executor_external {

namespace wire = ::swarmd::executor::v1;

// Fields of Task from this number on are optional: the executor's program must declare each such
// field that it applies.
inline constexpr int kFirstOptionalField = 16;  // a field number of Task

// The paths of the resources that the node provides to tasks.
struct TaskPaths {
  std::string state;   // the executor's folder
  std::string mounts;  // on a tmpfs, so that no mount blocks the removal of the state folder

  std::string Folder(const std::string& id) const { return state + "/tasks/" + id; }
  std::string Mounts(const std::string& id) const { return mounts + "/" + id; }
  std::string Namespace(const std::string& id) const { return Mounts(id) + "/net"; }
  std::string Root(const std::string& id) const { return Mounts(id) + "/root"; }
};

// A mount that becomes an entry of Task.volumes if the program declares that field.
struct PlannedVolume {
  int mount = 0;  // its index in Task.mounts
  std::string path;
  // The volume's name is empty if the volume is borrowed, or is removed with the task.
  volumes::NodeVolume volume;
  bool borrowed = false;  // the volume belongs to another executor
  bool copy_image = true;
};

struct TaskPlan {
  // The message lacks the data of secrets and configs. The IDs below name that data, in order.
  wire::Task message;
  std::vector<std::string> secret_ids;
  std::vector<std::string> config_ids;
  int stop_signal = SIGTERM;
  Duration grace = model::kDefaultGrace;
  pb::PortStatus ports;
  std::string hostname;  // used on the task's own network; set even if the service names none
  supervisor::PlanHealth health;
  std::vector<PlannedVolume> volumes;
  std::vector<std::string> bind_sources_to_create;
};

// Fails with Unimplemented, naming the setting, if the protocol cannot express the task. `networks`
// may be null.
Result<TaskPlan> PlanOf(const pb::Task& task, const TaskPaths& paths, const TaskNetworks* networks);

// Returns whether the program has declared that it applies this optional field of a task.
bool Applies(const wire::Description& program, const std::string& field);
// Returns whether the program has declared that it serves this optional call.
bool Serves(const wire::Description& program, const std::string& call);

// Returns the task's message for this program. Fails with Unimplemented if the task needs a field
// that the program does not apply. `dependencies` may be null.
Result<wire::Task> MessageFor(const wire::Description& program, const TaskPlan& plan,
                              const Dependencies* dependencies);

}  // namespace swarm::executor_external
