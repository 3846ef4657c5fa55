#include "container_keys.h"

#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <string>
#include <utility>

#include "base/json.h"
#include "cdi.h"
#include "model/service.h"
#include "selinux.h"
#include "supervisor/setup.h"

namespace swarm::executor_oci {
namespace {

using nlohmann::json;
using privileges::ContainerKeys;
using supervisor::RuntimeMount;

void UseHostNamespaces(const ContainerKeys& keys, json* config, std::vector<RuntimeMount>* mounts) {
  std::erase_if((*config)["linux"]["namespaces"].get_ref<json::array_t&>(), [&keys](json& one) {
    return keys.host_namespaces.contains(one["type"].get<std::string>());
  });
  if (keys.UsesHost("uts")) config->erase("hostname");
  const auto shared_memory = std::ranges::find_if(*mounts, [](const RuntimeMount& mount) {
    return mount.target == "/dev/shm" && mount.source == "shm";
  });
  if (shared_memory == mounts->end()) return;
  if (keys.UsesHost("ipc"))
    *shared_memory = {"/dev/shm", "bind", "/dev/shm", {"rbind", "nosuid", "nodev"}};
  if (keys.no_shared_memory) mounts->erase(shared_memory);
}

// The runtime sets these, because it knows how cgroup v1 and v2 express them.
void LimitCpu(const ContainerKeys& keys, json* resources) {
  for (const auto& [name, amount] : {std::pair("shares", keys.cpu_shares),
                                     {"period", keys.cpu_period},
                                     {"quota", keys.cpu_quota},
                                     {"realtimePeriod", keys.cpu_rt_period},
                                     {"realtimeRuntime", keys.cpu_rt_runtime}}) {
    if (amount > 0) (*resources)["cpu"][name] = amount;
  }
  if (!keys.cpuset.empty()) (*resources)["cpu"]["cpus"] = keys.cpuset;
}

Status LimitBlockIo(const ContainerKeys& keys, json* resources) {
  if (keys.blkio_weight > 0) (*resources)["blockIO"]["weight"] = keys.blkio_weight;
  for (const auto& [key, name] : {std::pair("weight_device", "weightDevice"),
                                  {"device_read_bps", "throttleReadBpsDevice"},
                                  {"device_write_bps", "throttleWriteBpsDevice"},
                                  {"device_read_iops", "throttleReadIOPSDevice"},
                                  {"device_write_iops", "throttleWriteIOPSDevice"}}) {
    if (!keys.blkio_devices.contains(key)) continue;
    for (const auto& [path, amount] : keys.blkio_devices.at(key)) {
      struct stat info{};
      if (stat(path.c_str(), &info) != 0 || !S_ISBLK(info.st_mode))
        return {Code::kNotFound, "blkio_config: this node has no block device " + path};
      (*resources)["blockIO"][name].push_back(
          {{"major", major(info.st_rdev)},
           {"minor", minor(info.st_rdev)},
           {std::string_view(key) == "weight_device" ? "weight" : "rate", amount}});
    }
  }
  return {};
}

void AllowDeviceNumbers(const ContainerKeys& keys, json* resources) {
  for (const privileges::DeviceRule& rule : keys.device_rules) {
    json one = {{"allow", true}, {"type", std::string(1, rule.type)}, {"access", rule.access}};
    if (rule.major_number) one["major"] = *rule.major_number;
    if (rule.minor_number) one["minor"] = *rule.minor_number;
    (*resources)["devices"].push_back(std::move(one));
  }
}

// As in a Docker Engine, a device's variables and mounts replace the service's.
void ApplyCdiEdits(CdiEdits edits, bool privileged, json* config, supervisor::Plan* plan) {
  AddDeviceNodes(edits.devices, privileged, &(*config)["linux"]);
  for (auto& [phase, hooks] : edits.hooks) (*config)["hooks"][phase] = std::move(hooks);
  plan->groups.append_range(edits.groups);
  for (const std::string& variable : edits.environment) {
    const std::string name = variable.substr(0, variable.find('=')) + "=";
    std::erase_if(plan->environment, [&](const std::string& one) { return one.starts_with(name); });
    plan->environment.push_back(variable);
  }
  std::vector<RuntimeMount>& mounts = plan->container.mounts;
  for (RuntimeMount& mount : edits.mounts) {
    std::erase_if(mounts, [&](const RuntimeMount& one) { return one.target == mount.target; });
    mounts.push_back(std::move(mount));
  }
  // A mount must come after the mounts that contain it.
  std::ranges::stable_sort(
      mounts, {}, [](const RuntimeMount& mount) { return std::ranges::count(mount.target, '/'); });
}

void SetForProcesses(const char* key, const std::string& value, supervisor::PlanContainer* out) {
  for (std::string* text : {&out->process, &out->privileged_process}) {
    if (value.empty() || text->empty()) continue;
    json process = base::ParseJson(*text);
    process[key] = value;
    *text = base::WriteJson(process);
  }
}

}  // namespace

Status PlanContainerKeys(const pb::Task& task, const ContainerHost& host, supervisor::Plan* plan) {
  SWARM_ASSIGN_OR_RETURN(const privileges::Labelled labelled, privileges::ReadLabels(task));
  if (!labelled.gpus && !supervisor::HasSelinuxLabel(task.spec().container()) &&
      model::Of(task).MembersOf(option::kContainerKey).empty()) {
    return {};
  }
  const ContainerKeys& keys = labelled.keys;
  supervisor::PlanContainer& container = plan->container;
  if (!keys.runtime.empty()) {
    const auto program = host.runtimes.find(keys.runtime);
    if (program == host.runtimes.end()) {
      return {Code::kFailedPrecondition,
              "this node cannot run the task. " +
                  privileges::HowToOffer(std::string(privileges::kOffersRuntime) + keys.runtime)};
    }
    container.runtime = program->second;
  }
  container.umask = keys.umask.value_or(-1);

  json config = base::ParseJson(container.config);
  UseHostNamespaces(keys, &config, &container.mounts);
  for (const auto& [name, value] : keys.annotations) config["annotations"][name] = value;
  json& section = config["linux"];
  // Older runtimes ignore the field `domainname`.
  if (!keys.domainname.empty()) section["sysctl"]["kernel.domainname"] = keys.domainname;
  if (keys.unmasked_paths) {
    section.erase("maskedPaths");
    section.erase("readonlyPaths");
  }
  LimitCpu(keys, &section["resources"]);
  SWARM_RETURN_IF_ERROR(LimitBlockIo(keys, &section["resources"]));
  if (!labelled.privileged) AllowDeviceNumbers(keys, &section["resources"]);
  if (AppArmor::IsEnabled()) SetForProcesses("apparmorProfile", keys.apparmor, &container);
  if (const auto policy = FindSelinuxPolicy()) {
    SetForProcesses("selinuxLabel", PlanSelinuxLabels(task, keys, *policy, plan), &container);
    if (!container.mount_label.empty()) section["mountLabel"] = container.mount_label;
  }
  SWARM_ASSIGN_OR_RETURN(CdiEdits edits, FindCdiEdits(labelled, host.cdi_folders));
  ApplyCdiEdits(std::move(edits), labelled.privileged, &config, plan);
  container.config = base::WriteJson(config);
  return {};
}

}  // namespace swarm::executor_oci
