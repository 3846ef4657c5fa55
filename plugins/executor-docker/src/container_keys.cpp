#include "container_keys.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <utility>

#include "base/strings.h"
#include "conditions/node_report.h"
#include "json_read.h"
#include "model/paths.h"
#include "privileges/labels.h"

namespace swarm::executor_docker {
namespace {

using nlohmann::json;
using privileges::ContainerKeys;

constexpr engine::ApiVersion kAnnotationsSince{1, 43};

void AddHostNamespaces(const ContainerKeys& keys, json* host) {
  for (const auto& [type, field] : {std::pair("pid", "PidMode"),
                                    {"ipc", "IpcMode"},
                                    {"uts", "UTSMode"},
                                    {"cgroup", "CgroupnsMode"}}) {
    if (keys.UsesHost(type)) (*host)[field] = "host";
  }
  if (keys.no_shared_memory) (*host)["IpcMode"] = "none";
  if (keys.private_cgroup) (*host)["CgroupnsMode"] = "private";
  if (keys.host_users) (*host)["UsernsMode"] = "host";
}

void AddCpuAndBlockIo(const ContainerKeys& keys, json* host) {
  for (const auto& [field, amount] : {std::pair("CpuShares", keys.cpu_shares),
                                      {"CpuPeriod", keys.cpu_period},
                                      {"CpuQuota", keys.cpu_quota},
                                      {"CpuRealtimePeriod", keys.cpu_rt_period},
                                      {"CpuRealtimeRuntime", keys.cpu_rt_runtime},
                                      {"BlkioWeight", keys.blkio_weight}}) {
    if (amount > 0) (*host)[field] = amount;
  }
  if (!keys.cpuset.empty()) (*host)["CpusetCpus"] = keys.cpuset;
  for (const auto& [key, field] : {std::pair("weight_device", "BlkioWeightDevice"),
                                   {"device_read_bps", "BlkioDeviceReadBps"},
                                   {"device_write_bps", "BlkioDeviceWriteBps"},
                                   {"device_read_iops", "BlkioDeviceReadIOps"},
                                   {"device_write_iops", "BlkioDeviceWriteIOps"}}) {
    if (!keys.blkio_devices.contains(key)) continue;
    for (const auto& [path, amount] : keys.blkio_devices.at(key)) {
      (*host)[field].push_back(
          {{"Path", path}, {std::string_view(key) == "weight_device" ? "Weight" : "Rate", amount}});
    }
  }
}

void AddDeviceKeys(const privileges::Labelled& labelled, json* host) {
  const ContainerKeys& keys = labelled.keys;
  for (const privileges::DeviceRule& rule : keys.device_rules)
    (*host)["DeviceCgroupRules"].push_back(rule.ToString());
  for (const std::string& capability : keys.gpu_capabilities) {
    if (labelled.gpus) (*host)["DeviceRequests"][0]["Capabilities"][0].push_back(capability);
  }
  if (!keys.cdi_devices.empty())
    (*host)["DeviceRequests"].push_back({{"Driver", "cdi"}, {"DeviceIDs", keys.cdi_devices}});
}

// Only an entry of Binds can ask for an SELinux label, so such mounts move there.
Status AddRelabeling(const ContainerKeys& keys, json* host) {
  const auto asks = [&keys](const json& mount) {
    return mount["Type"] == "bind" &&
           keys.relabel.contains(model::CleanPath(Text(mount["Target"])));
  };
  json mounts = host->value("Mounts", json::array());
  json binds = host->value("Binds", json::array());
  for (const json& mount : mounts) {
    if (!asks(mount)) continue;
    json options = mount.value("BindOptions", json::object());
    std::string text = fmt::format("{}:{}:{}", Text(mount["Source"]), Text(mount["Target"]),
                                   mount.contains("ReadOnly") ? "ro" : "rw");
    if (options.contains("Propagation")) text += "," + Text(options["Propagation"]);
    options.erase("Propagation");
    options.erase("CreateMountpoint");
    if (!options.empty() || std::ranges::count(text, ':') != 2) {
      return {Code::kUnimplemented, "mount at " + Text(mount["Target"]) +
                                        ": a Docker Engine cannot combine z or Z with the option "
                                        "recursive, or with a colon in a path"};
    }
    binds.push_back(std::move(text));
  }
  std::erase_if(mounts.get_ref<json::array_t&>(), asks);
  for (json& bind : binds) {
    const std::vector<std::string> parts = base::Split(Text(bind), ':');
    const auto label = keys.relabel.find(model::CleanPath(parts.at(1)));
    // A copied file of the project has its label already.
    if (label != keys.relabel.end() && !parts.back().ends_with('Z'))
      bind = Text(bind) + "," + label->second;
  }
  (*host)["Mounts"] = std::move(mounts);
  (*host)["Binds"] = std::move(binds);
  return {};
}

}  // namespace

Status AddContainerKeys(const pb::Task& task, engine::ApiVersion api, json* body) {
  // Allowance::Check refuses a task with a malformed label.
  const auto labelled = privileges::ReadLabels(task);
  if (!labelled.ok()) return {};
  const ContainerKeys& keys = labelled->keys;
  if (!keys.annotations.empty() && api < kAnnotationsSince)
    return {Code::kFailedPrecondition, privileges::HowToOffer(privileges::kOffersAnnotations)};
  // Engines take a umask from API 1.56 on, which the engine client does not speak yet.
  if (keys.umask) return {Code::kUnimplemented, privileges::HowToOffer(privileges::kOffersUmask)};
  if (keys.UsesHost("uts")) body->erase("Hostname");
  if (!keys.domainname.empty()) (*body)["Domainname"] = keys.domainname;
  json& host = (*body)["HostConfig"];
  AddHostNamespaces(keys, &host);
  AddCpuAndBlockIo(keys, &host);
  AddDeviceKeys(*labelled, &host);
  if (!keys.runtime.empty()) host["Runtime"] = keys.runtime;
  if (!keys.annotations.empty()) host["Annotations"] = keys.annotations;
  if (!keys.apparmor.empty()) host["SecurityOpt"].push_back("apparmor=" + keys.apparmor);
  if (keys.unmasked_paths) host["MaskedPaths"] = host["ReadonlyPaths"] = json::array();
  return keys.relabel.empty() ? Status() : AddRelabeling(keys, &host);
}

void DescribeOffers(const json& info, engine::ApiVersion api, pb::NodeDescription* out) {
  const std::string runtime(privileges::kOffersRuntime);
  std::vector<std::string> offers = {std::string(privileges::kOffersExecutor) + "docker"};
  // An engine looks for the shim of such a name without any configuration.
  offers.push_back(runtime + "io.containerd.*");
  if (const json& runtimes = At(info, "Runtimes"); runtimes.is_object()) {
    for (const auto& [name, unused] : runtimes.items()) {
      if (!name.starts_with("io.containerd.")) offers.push_back(runtime + name);
    }
  }
  if (api >= kAnnotationsSince) offers.emplace_back(privileges::kOffersAnnotations);
  if (Text(At(info, "CgroupVersion")) == "1") offers.emplace_back(privileges::kOffersRealtime);
  if (!At(info, "CDISpecDirs").empty()) offers.emplace_back(privileges::kOffersCdi);
  conditions::Set(conditions::NodeFact::kOwnOffers, base::Join(offers, ","), out);
}

}  // namespace swarm::executor_docker
