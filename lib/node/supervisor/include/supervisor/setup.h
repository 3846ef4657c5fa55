// What a task's specification means for its supervisor, as far as processes and containers agree.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "privileges/docker_socket.h"
#include "supervisor/control_groups.h"
#include "supervisor/plan.h"
#include "swarm/executor.h"
#include "swarm/runtime.h"
#include "swarm/status.h"
#include "volumes/task_mounts.h"

namespace swarm::supervisor {

using volumes::NodeVolume;

// What swarmd itself may do on this machine.
struct Permissions {
  std::uint64_t capabilities = 0;
  bool Has(int capability) const { return (capabilities >> capability & 1) != 0; }
};
Permissions OwnPermissions();

// Settings and circumstances of the node. Constant once the executor has started.
struct NodeRules {
  // Tasks are containers. Their runtime creates control groups and network namespaces.
  bool containers = false;
  std::string state_dir;
  std::string user;  // of tasks that name none; empty: swarmd's
  std::uint64_t capabilities = ~std::uint64_t{0};
  bool no_new_privileges = false;
  std::int64_t output_size = 10 << 20;
  std::int64_t output_files = 5;
  bool run_unlimited = false;  // tasks whose limits cannot be enforced
  std::string cgroup_parent;   // empty: no control groups
  std::string group_suffix;    // tells this executor's control groups from others
  Permissions permissions;
  ControlGroups groups;
  TaskNetworks* networks = nullptr;  // null: the node has none
  privileges::SocketPaths docker_socket;
};

// How a task's process is stopped and what is told of it, while it runs.
struct TaskManners {
  int stop_signal = 15;
  Duration grace = std::chrono::seconds(10);
  bool health = false;
  bool may_complete = false;  // constraint::MayComplete
  bool may_start_unhealthy = false;
  bool one_off = false;  // constraint::IsOneOff
  bool terminal = false;
  std::int64_t memory_limit = 0;
  std::vector<pb::PortConfig> ports;
};

struct TaskSetup {
  // The secret or config that the plan's file of the same number is.
  struct Source {
    bool secret = true;
    std::string id;
  };
  Plan plan;  // without what its files hold
  std::vector<Source> sources;
  std::vector<NodeVolume> named_volumes;  // those that outlive the task
  std::vector<volumes::BindFolder> folders;
  TaskManners manners;
  // The task, if it gets a network of its own.
  std::shared_ptr<const pb::Task> networked;
};

// Sets all of `out` but its hostname and network, which it must have already. The command may be
// empty. InvalidArgument if the task is wrong, FailedPrecondition if this node cannot run it, and
// Unimplemented with the name of what no supervisor offers, for the executor to make a sentence of.
Status SetUpTask(const pb::Task& task, const NodeRules& rules, TaskSetup* out);

// The task's own variables as NAME=value, and those of its generic resources.
std::vector<std::string> VariablesOf(const pb::Task& task);
// "SIGTERM", "TERM" or "15".
Result<int> ParseSignal(std::string_view text);
// Bits of names such as "NET_ADMIN", "CAP_NET_ADMIN" or "ALL".
Result<std::uint64_t> ParseCapabilities(const std::vector<std::string>& names);
// "CAP_NET_ADMIN" and so on.
std::vector<std::string> CapabilityNames(std::uint64_t capabilities);

// --- parts, of one subject each ---

Status Unsupported(std::string_view what);
Status NotPermitted(std::string_view what);
// For a task on the machine's network.
Status SetUpHostPorts(const pb::Task& task, TaskManners* out);
Status SetUpIdentity(const pb::ContainerSpec& container, const NodeRules& rules, Plan* plan);
Status SetUpLimits(const pb::Task& task, const NodeRules& rules, Plan* plan);
Status SetUpHealth(const pb::HealthConfig& config, Plan* plan);
Status SetUpMounts(const pb::Task& task, const NodeRules& rules, TaskSetup* setup);
Status SetUpVolumeDriver(const NodeVolume& volume, PlanMount* out);
Status SetUpFiles(const pb::ContainerSpec& container, const NodeRules& rules, TaskSetup* out);
Status CheckSysctls(const pb::ContainerSpec& container, bool host_network);
Status SetUpOutput(const pb::Driver& driver, Plan* plan);

}  // namespace swarm::supervisor
