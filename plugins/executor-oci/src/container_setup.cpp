#include "container_setup.h"

#include <sys/utsname.h>

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "model/service.h"
#include "privileges/labels.h"
#include "seccomp_profile.h"
#include "supervisor/network_files.h"
#include "supervisor/task_network.h"
#include "swarm/task_networks.h"

namespace swarm::executor_oci {
namespace {

using model::CleanPath;
using supervisor::Unsupported;

constexpr const char* kAddNetworkPlugin =
    "add `network: {use: overlay}` below `plugins` in this node's configuration";

const std::string& NetworkName(const pb::NetworkAttachment& attachment) {
  return attachment.network().spec().annotations().name();
}

Status SetUpContainerNetwork(const pb::Task& task, const supervisor::NodeRules& rules,
                             supervisor::TaskSetup* out) {
  const auto other = std::ranges::find_if(task.networks(), [](const auto& attachment) {
    return NetworkName(attachment) != "host" && NetworkName(attachment) != "bridge";
  });
  const bool host = UsesHostNetwork(task);
  out->plan.hostname = supervisor::HostnameOf(task);
  if (model::Of(task).HasNoNetwork()) return Status::Ok();
  if (other != task.networks().end()) {
    const std::string network = "network \"" + NetworkName(*other) + "\"";
    if (host) return Unsupported(network + " together with \"host\"");
    if (rules.networks == nullptr) {
      return {Code::kFailedPrecondition,
              "this node cannot connect a container to " + network + "; " + kAddNetworkPlugin};
    }
    if (!rules.networks->Carries(task)) {
      return Unsupported(network + ", whose driver this node's network plugin does not know");
    }
  }
  if (host) {
    utsname machine{};
    if (task.spec().container().hostname().empty() && uname(&machine) == 0) {
      out->plan.hostname = machine.nodename;
    }
    return supervisor::SetUpHostPorts(task, &out->run_settings);
  }
  if (rules.networks != nullptr) {
    out->plan.own_network = true;
    out->networked = std::make_shared<const pb::Task>(task);
    return Status::Ok();
  }
  if (task.endpoint().ports_size() > 0) {
    return {Code::kFailedPrecondition,
            std::string("this node cannot publish a container's ports; ") + kAddNetworkPlugin};
  }
  out->plan.notes.push_back(
      std::string("this container has no network; for outbound connections, ") + kAddNetworkPlugin);
  return Status::Ok();
}

// Mounts the files hostname, hosts and resolv.conf, which the controller writes. The service's own
// mounts and configs take precedence.
void AddNameFiles(const pb::Task& task, const supervisor::NodeRules& rules,
                  supervisor::Plan* plan) {
  for (const char* name : {"hostname", "hosts", "resolv.conf"}) {
    supervisor::PlanMount mount;
    mount.source = rules.state_dir + "/tasks/" + task.id() + "/" + name;
    mount.target = std::string("/etc/") + name;
    mount.read_only = plan->read_only;
    const auto same = [&](const auto& other) { return CleanPath(other.target) == mount.target; };
    if (std::ranges::any_of(plan->mounts, same) || std::ranges::any_of(plan->files, same)) continue;
    plan->mounts.push_back(std::move(mount));
  }
}

Status SetUpAll(const pb::Task& task, const supervisor::NodeRules& rules,
                supervisor::TaskSetup* out) {
  SWARM_RETURN_IF_ERROR(supervisor::CheckSysctls(task.spec().container(), UsesHostNetwork(task)));
  SWARM_RETURN_IF_ERROR(SetUpContainerNetwork(task, rules, out));
  SWARM_RETURN_IF_ERROR(supervisor::SetUpTask(task, rules, out));
  AddNameFiles(task, rules, &out->plan);
  return Status::Ok();
}

}  // namespace

bool UsesHostNetwork(const pb::Task& task) {
  return std::ranges::any_of(
      task.networks(), [](const auto& attachment) { return NetworkName(attachment) == "host"; });
}

Result<supervisor::TaskSetup> SetUpContainer(const pb::Task& task,
                                             const supervisor::NodeRules& rules) {
  supervisor::TaskSetup out;
  const Status status = SetUpAll(task, rules, &out);
  if (status.ok()) return out;
  if (status.code() != Code::kUnimplemented) return status;
  return Status(Code::kUnimplemented,
                "executor-oci cannot give a container " + status.message() +
                    "; change the service or run it with the executor docker");
}

Status CheckContainerTask(const pb::Task& task, const supervisor::NodeRules& rules,
                          const ContainerHost& host) {
  const pb::ContainerSpec& spec = task.spec().container();
  if (!task.spec().has_container())
    return {Code::kUnimplemented, "executor-oci runs only container tasks"};
  if (spec.image().empty()) return {Code::kInvalidArgument, "the service names no image"};
  if (!spec.dir().empty() && !spec.dir().starts_with('/')) {
    return {Code::kInvalidArgument,
            "the working directory \"" + spec.dir() + "\" is invalid: it must be an absolute path"};
  }
  SWARM_RETURN_IF_ERROR(host.allowance.Check(task));
  const auto& seccomp = spec.privileges().seccomp();
  if (seccomp.mode() == pb::Privileges::SeccompOpts::CUSTOM) {
    SWARM_RETURN_IF_ERROR(CustomSeccomp(seccomp.profile(), {}).status());
  } else if (!seccomp.profile().empty()) {
    return {Code::kInvalidArgument, "a seccomp profile is given, but its mode is not custom"};
  }
  // If the node cannot run containers, let Prepare report why. The checks below would hide that
  // reason.
  if (!host.usable.ok()) return Status::Ok();
  return SetUpContainer(task, rules).status();
}

}  // namespace swarm::executor_oci
