// Translates a task's spec into the plan that tells its supervisor how to run it (plan.h). This
// file has the steps that are the same for processes and containers.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/lifecycle.h"
#include "privileges/docker_socket.h"
#include "supervisor/control_groups.h"
#include "supervisor/plan.h"
#include "swarm/executor.h"
#include "swarm/runtime.h"
#include "swarm/status.h"
#include "volumes/task_mounts.h"

namespace swarm::supervisor {

using volumes::NodeVolume;

// The Linux capabilities of swarmd itself.
struct Permissions {
  std::uint64_t capabilities = 0;
  bool Has(int capability) const { return (capabilities >> capability & 1) != 0; }
};
Permissions OwnPermissions();

// The node's settings and detected features. They are constant once the executor has started.
struct NodeRules {
  // True if tasks are containers. Their runtime then creates the cgroups and network namespaces.
  bool containers = false;
  std::string state_dir;
  std::string user;  // the user of tasks that name no user; if empty, swarmd's user
  std::uint64_t capabilities = ~std::uint64_t{0};
  bool no_new_privileges = false;
  std::int64_t output_size = 10 << 20;
  std::int64_t output_files = 5;
  bool run_unlimited = false;  // run tasks even if their limits cannot be enforced
  std::string cgroup_parent;   // if empty, no cgroups are used
  std::string group_suffix;    // distinguishes this executor's cgroups from others
  Permissions permissions;
  ControlGroups groups;
  TaskNetworks* networks = nullptr;  // null if the node has no task networks
  privileges::SocketPaths docker_socket;
};

// What the controller needs while the task runs: how to stop it, and how to report its status.
struct TaskRunSettings {
  int stop_signal = 15;
  Duration grace = model::kDefaultGrace;
  bool health = false;
  bool may_complete = false;  // see option::kMayComplete
  bool may_start_unhealthy = false;
  bool keeps_unhealthy = false;  // see model::Workload::KeepsUnhealthyTask
  bool one_off = false;          // see model::Workload::IsOneOff
  bool has_pre_stop = false;     // see task_io/stop_request.h
  bool terminal = false;
  std::int64_t memory_limit = 0;
  std::vector<pb::PortConfig> ports;
};

struct TaskSetup {
  // sources[i] names the secret or config that supplies the content of plan.files[i].
  struct Source {
    bool secret = true;
    std::string id;
  };
  Plan plan;  // without the content of its files
  std::vector<Source> sources;
  std::vector<NodeVolume> named_volumes;  // the volumes that outlive the task
  std::vector<volumes::BindFolder> folders;
  TaskRunSettings run_settings;
  // The task if it gets its own network, and otherwise null.
  std::shared_ptr<const pb::Task> networked;
};

// Fills in `out`, whose hostname and network must already be set. The command may be empty. Returns
// InvalidArgument for an invalid task, and FailedPrecondition if this node cannot run it. Returns
// Unimplemented with the bare name of an unsupported feature, which the executor puts into a
// sentence.
Status SetUpTask(const pb::Task& task, const NodeRules& rules, TaskSetup* out);

// Returns the task's own variables and those of its generic resources, as NAME=value.
std::vector<std::string> VariablesOf(const pb::Task& task);
bool HasSelinuxLabel(const pb::ContainerSpec& container);
// Parses a text such as "SIGTERM", "TERM" or "15".
Result<int> ParseSignal(std::string_view text);
// Returns the bit mask for names such as "NET_ADMIN", "CAP_NET_ADMIN" or "ALL".
Result<std::uint64_t> ParseCapabilities(const std::vector<std::string>& names);
// Returns the names for a bit mask, such as "CAP_NET_ADMIN".
std::vector<std::string> CapabilityNames(std::uint64_t capabilities);

// --- the steps of SetUpTask ---

Status Unsupported(std::string_view what);
Status NotPermitted(std::string_view what);
// Sets up the ports of a task that uses the host's network.
Status SetUpHostPorts(const pb::Task& task, TaskRunSettings* out);
Status SetUpIdentity(const pb::ContainerSpec& container, const NodeRules& rules, Plan* plan);
Status SetUpLimits(const pb::Task& task, const NodeRules& rules, Plan* plan);
Status SetUpHealth(const pb::HealthConfig& config, Plan* plan);
Status SetUpMounts(const pb::Task& task, const NodeRules& rules, TaskSetup* setup);
Status SetUpVolumeDriver(const NodeVolume& volume, PlanMount* out);
Status SetUpFiles(const pb::ContainerSpec& container, const NodeRules& rules, TaskSetup* out);
Status CheckSysctls(const pb::ContainerSpec& container, bool host_network);
// The start of a plan's note, which the name of the option follows.
inline constexpr std::string_view kIgnoredLogOption = "not applied: the log option ";
Status SetUpOutput(const pb::Driver& driver, Plan* plan);

}  // namespace swarm::supervisor
