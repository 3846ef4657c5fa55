#include "process_setup.h"

#include <linux/capability.h>

#include <algorithm>
#include <array>
#include <memory>

#include "model/service.h"
#include "mount_options/tmpfs.h"
#include "supervisor/network_files.h"
#include "supervisor/task_network.h"
#include "swarm/task_networks.h"

namespace swarm::executor_process {
namespace {

constexpr std::array kNameFiles = {"hosts", "resolv.conf"};

// Returns the mount of a file in /etc. The file is written once the task is connected to its
// networks.
PlanMount MountOf(const std::string& file, const pb::Task& task, const NodeRules& rules) {
  PlanMount out;
  out.source = rules.state_dir + "/tasks/" + task.id() + "/" + file;
  out.target = "/etc/" + file;
  out.read_only = task.spec().container().read_only();
  return out;
}

Status SetUpOwnNetwork(const pb::Task& task, const NodeRules& rules, TaskSetup* out) {
  if (!rules.permissions.Has(CAP_SYS_ADMIN)) return NotPermitted("a network of its own");
  out->plan.own_network = true;
  out->plan.hostname = HostnameOf(task);
  for (const char* file : kNameFiles) {
    out->plan.mounts.push_back(MountOf(file, task, rules));
  }
  out->networked = std::make_shared<const pb::Task>(task);
  return Status::Ok();
}

// Gives the task the host's network, or a namespace of its own that the node's networks connect.
Status SetUpNetwork(const pb::Task& task, const NodeRules& rules, TaskSetup* out) {
  if (model::Of(task).HasNoNetwork()) return SetUpOwnNetwork(task, rules, out);
  bool host = false;
  std::string other;  // the first network other than the host's
  for (const auto& attachment : task.networks()) {
    const std::string& name = attachment.network().spec().annotations().name();
    if (name == "host") {
      host = true;
    } else if (other.empty()) {
      other = "network \"" + name + "\"";
    }
  }
  out->plan.hostname = task.spec().container().hostname();
  if (other.empty()) {
    const pb::ContainerSpec& container = task.spec().container();
    if (container.hosts_size() > 0 || container.dns_config().ByteSizeLong() > 0) {
      out->plan.notes.emplace_back(
          "not applied: hosts and DNS settings, because this process uses the machine's network");
    }
    return SetUpHostPorts(task, &out->run_settings);
  }
  if (rules.networks == nullptr) {
    return {Code::kFailedPrecondition,
            "executor-process cannot give a process " + other +
                " (only \"host\"); add plugins.network: {use: overlay} to this node's "
                "configuration, or run the service on a container executor"};
  }
  if (!rules.networks->Carries(task)) {
    return Unsupported(other + ", which this node's network plugin does not know");
  }
  if (host) return Unsupported(other + " together with \"host\"");
  return SetUpOwnNetwork(task, rules, out);
}

// Refuses the fields that only a container could implement.
Status CheckContainer(const pb::ContainerSpec& container) {
  if (container.tty()) return Unsupported("a terminal (tty)");
  if (container.sysctls_size() > 0) return Unsupported("sysctls of its own");
  if (container.privileges().seccomp().mode() == pb::Privileges::SeccompOpts::CUSTOM) {
    return Unsupported("a seccomp profile of its own");
  }
  for (const pb::Mount& mount : container.mounts()) {
    if (mount.volume_options().driver_config().options_size() > 0) {
      return Unsupported("volumes with driver options");
    }
    for (const auto& option : mount_options::ParseTmpfsOptions(mount.tmpfs_options().options())) {
      if (option == "exec" || option == "noexec") continue;
      return Unsupported("tmpfs option \"" + option + "\" (only exec and noexec)");
    }
  }
  return Status::Ok();
}

Status SetUpProcess(const pb::Task& task, const NodeRules& rules, TaskSetup* out) {
  SWARM_RETURN_IF_ERROR(CheckContainer(task.spec().container()));
  SWARM_RETURN_IF_ERROR(SetUpNetwork(task, rules, out));
  SWARM_RETURN_IF_ERROR(SetUpTask(task, rules, out));
  for (PlanMount& mount : out->plan.mounts) {
    if (!mount.subpath.empty()) mount.source += "/" + mount.subpath;
  }
  if (!out->plan.command.empty()) return Status::Ok();
  return {Code::kInvalidArgument,
          "the task names no command: a process has no image to take a command from; give the "
          "service a command, or run it with the executor oci or docker"};
}

}  // namespace

std::size_t CountNameFiles(const pb::Task& task) {
  const bool own_network = model::Of(task).HasNoNetwork() ||
                           std::ranges::any_of(task.networks(), [](const auto& attachment) {
                             return attachment.network().spec().annotations().name() != "host";
                           });
  return own_network ? kNameFiles.size() : 0;
}

Result<TaskSetup> SetUp(const pb::Task& task, const NodeRules& rules) {
  if (!task.spec().has_container()) {
    return Status(Code::kUnimplemented, "executor-process runs only container tasks");
  }
  TaskSetup out;
  const Status status = SetUpProcess(task, rules, &out);
  if (status.ok()) return out;
  if (status.code() != Code::kUnimplemented) return status;
  return Status(Code::kUnimplemented, "executor-process cannot give a process " + status.message() +
                                          "; change the service or run it on a container executor");
}

}  // namespace swarm::executor_process
