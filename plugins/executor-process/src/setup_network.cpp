// Which network a process has: the machine's, or one of its own that the node's networks connect.
#include <linux/capability.h>

#include <memory>

#include "network_files.h"
#include "setup.h"
#include "swarm/task_networks.h"

namespace swarm::executor_process {
namespace {

Status SetUpHostPorts(const pb::Task& task, TaskManners* out) {
  for (const pb::PortConfig& port : task.endpoint().ports()) {
    if (port.publish_mode() != pb::PortConfig::HOST) continue;
    // The process listens on the machine itself: nothing stands between two numbers.
    if (port.published_port() != 0 && port.published_port() != port.target_port()) {
      return Unsupported("port " + std::to_string(port.target_port()) + " published as " +
                         std::to_string(port.published_port()) + ": publish it as itself");
    }
    out->ports.push_back(port);
    out->ports.back().set_published_port(port.target_port());
  }
  return Status::Ok();
}

// The networks say what the task finds there, once it is connected.
PlanMount MountOf(const std::string& file, const pb::Task& task, const NodeRules& rules) {
  PlanMount out;
  out.source = rules.state_dir + "/tasks/" + task.id() + "/" + file;
  out.target = "/etc/" + file;
  out.read_only = task.spec().container().read_only();
  return out;
}

}  // namespace

Status SetUpNetwork(const pb::Task& task, const NodeRules& rules, TaskSetup* out) {
  bool host = false;
  std::string other;  // the first that is not the machine's
  for (const auto& attachment : task.networks()) {
    const std::string& name = attachment.network().spec().annotations().name();
    if (name == "host") {
      host = true;
    } else if (other.empty()) {
      other = "network \"" + name + "\"";
    }
  }
  out->plan.hostname = task.spec().container().hostname();
  if (other.empty()) return SetUpHostPorts(task, &out->manners);
  if (rules.networks == nullptr) {
    return {Code::kUnimplemented,
            "executor-process cannot give a process " + other +
                " (only \"host\"); add plugins.network: {use: overlay} to this node's "
                "configuration, or run the service on a container executor"};
  }
  if (!rules.networks->Carries(task)) {
    return Unsupported(other + ", which this node's plugin for networks does not know");
  }
  if (host) return Unsupported(other + " together with \"host\"");
  if (!rules.permissions.Has(CAP_SYS_ADMIN)) return NotPermitted("a network of its own");
  out->plan.own_network = true;
  out->plan.hostname = HostnameOf(task);
  for (const char* file : {"hosts", "resolv.conf"}) {
    out->plan.mounts.push_back(MountOf(file, task, rules));
  }
  out->networked = std::make_shared<const pb::Task>(task);
  return Status::Ok();
}

}  // namespace swarm::executor_process
