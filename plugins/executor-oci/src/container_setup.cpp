#include "container_setup.h"

#include <sys/utsname.h>

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "privileges/labels.h"
#include "privileges/network_mode.h"
#include "seccomp_profile.h"
#include "supervisor/network_files.h"
#include "supervisor/task_network.h"
#include "swarm/task_networks.h"

namespace swarm::executor_oci {
namespace {

using supervisor::Unsupported;
using volumes::CleanPath;

constexpr const char* kAddNetworkPlugin =
    "add `network: {use: overlay}` below `plugins` in this node's configuration";

const std::string& NetworkName(const pb::NetworkAttachment& attachment) {
  return attachment.network().spec().annotations().name();
}

void MergeCommand(const images::ImageConfig& image, pb::ContainerSpec* spec) {
  if (spec->command_size() == 0) {
    spec->mutable_command()->Assign(image.entrypoint.begin(), image.entrypoint.end());
    // The image's arguments belong to its own entrypoint.
    if (spec->args_size() == 0) spec->mutable_args()->Assign(image.cmd.begin(), image.cmd.end());
  }
  // This is how one asks for no entrypoint.
  if (spec->command_size() == 1 && spec->command(0).empty()) spec->clear_command();
}

void MergeHealthCheck(const pb::HealthConfig& image, pb::HealthConfig* own) {
  const auto inherit = [](const google::protobuf::Duration& from, google::protobuf::Duration* to) {
    if (to->seconds() == 0 && to->nanos() == 0) *to = from;
  };
  if (own->test_size() == 0) *own->mutable_test() = image.test();
  if (own->retries() == 0) own->set_retries(image.retries());
  inherit(image.interval(), own->mutable_interval());
  inherit(image.timeout(), own->mutable_timeout());
  inherit(image.start_period(), own->mutable_start_period());
  inherit(image.start_interval(), own->mutable_start_interval());
}

Status SetUpContainerNetwork(const pb::Task& task, const supervisor::NodeRules& rules,
                             supervisor::TaskSetup* out) {
  const auto other = std::ranges::find_if(task.networks(), [](const auto& attachment) {
    return NetworkName(attachment) != "host" && NetworkName(attachment) != "bridge";
  });
  const bool host = UsesHostNetwork(task);
  out->plan.hostname = supervisor::HostnameOf(task);
  if (privileges::HasNoNetwork(task.spec())) return Status::Ok();
  if (other != task.networks().end()) {
    const std::string network = "network \"" + NetworkName(*other) + "\"";
    if (host) return Unsupported(network + " together with \"host\"");
    if (rules.networks == nullptr) {
      return {Code::kFailedPrecondition,
              "this node cannot connect a container to " + network + "; " + kAddNetworkPlugin};
    }
    if (!rules.networks->Carries(task)) {
      return Unsupported(network + ", whose driver this node's plugin for networks does not know");
    }
  }
  if (host) {
    utsname machine{};
    if (task.spec().container().hostname().empty() && uname(&machine) == 0) {
      out->plan.hostname = machine.nodename;
    }
    return supervisor::SetUpHostPorts(task, &out->manners);
  }
  if (rules.networks != nullptr) {
    if (const Status all = supervisor::CheckAllCarried(*rules.networks, task); !all.ok()) {
      out->plan.notes.push_back(all.message());
    }
    out->plan.own_network = true;
    out->networked = std::make_shared<const pb::Task>(task);
    return Status::Ok();
  }
  if (task.endpoint().ports_size() > 0) {
    return {Code::kFailedPrecondition,
            std::string("this node cannot publish a container's ports; ") + kAddNetworkPlugin};
  }
  out->plan.notes.push_back(std::string("this container has no network; for a way out, ") +
                            kAddNetworkPlugin);
  return Status::Ok();
}

// The controller writes them. The service's own mounts and configs come first.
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

pb::Task WithImageDefaults(pb::Task task, const images::ImageConfig& image) {
  pb::ContainerSpec& spec = *task.mutable_spec()->mutable_container();
  MergeCommand(image, &spec);
  std::vector<std::string> environment;
  if (spec.tty()) environment.emplace_back("TERM=xterm");
  environment.insert(environment.end(), image.env.begin(), image.env.end());
  environment.insert(environment.end(), spec.env().begin(), spec.env().end());
  spec.mutable_env()->Assign(environment.begin(), environment.end());
  if (spec.user().empty()) spec.set_user(image.user);
  spec.set_dir(CleanPath(spec.dir().empty() ? image.working_dir : spec.dir()));
  if (spec.stop_signal().empty()) spec.set_stop_signal(image.stop_signal);
  if (image.healthcheck) MergeHealthCheck(*image.healthcheck, spec.mutable_healthcheck());
  volumes::AddImageVolumes(image.volumes, &spec);
  return task;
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
  SWARM_ASSIGN_OR_RETURN(const privileges::Labelled labelled, privileges::ReadLabels(task));
  if (labelled.gpus) {
    return {Code::kUnimplemented,
            "executor-oci cannot give a container NVIDIA's GPUs; run the service with the executor "
            "docker, or ask for the devices of other GPUs with the label swarm.devices"};
  }
  SWARM_RETURN_IF_ERROR(host.allowance.Check(task));
  const auto& seccomp = spec.privileges().seccomp();
  if (seccomp.mode() == pb::Privileges::SeccompOpts::CUSTOM) {
    SWARM_RETURN_IF_ERROR(CustomSeccomp(seccomp.profile(), {}).status());
  } else if (!seccomp.profile().empty()) {
    return {Code::kInvalidArgument, "a seccomp profile is given, but its mode is not custom"};
  }
  // Prepare gives the reason, which the checks of single rights would hide.
  if (!host.usable.ok()) return Status::Ok();
  return SetUpContainer(task, rules).status();
}

}  // namespace swarm::executor_oci
