// HostConfig: limits, isolation and what else concerns the container and its host.
#include <limits>
#include <string>
#include <utility>

#include "allowance.h"
#include "base/strings.h"
#include "create_body.h"
#include "model/compose_view.h"
#include "privileges/labels.h"
#include "privileges/publish_addresses.h"

namespace swarm::executor_docker {
namespace {

using nlohmann::json;

template <class Strings>
void AddList(const char* key, const Strings& strings, json* out) {
  for (const auto& text : strings) (*out)[key].push_back(text);
}

template <class Map>
void AddMap(const char* key, const Map& map, json* out) {
  for (const auto& [name, value] : map) (*out)[key][name] = value;
}

void AddLimits(const pb::Task& task, json* out) {
  const pb::ContainerSpec& spec = task.spec().container();
  if (spec.pidslimit() > 0) (*out)["PidsLimit"] = spec.pidslimit();
  const pb::ResourceRequirements& resources = task.spec().resources();
  const std::int64_t memory = resources.limits().memory_bytes();
  if (memory > 0) (*out)["Memory"] = memory;
  if (resources.limits().nano_cpus() > 0) (*out)["NanoCpus"] = resources.limits().nano_cpus();
  // The engine refuses a limit of swap alone.
  if (resources.has_swap_bytes() && memory > 0) {
    // It counts memory and swap together; below zero means any amount.
    const std::int64_t swap = resources.swap_bytes().value();
    const bool unlimited = swap < 0 || swap > std::numeric_limits<std::int64_t>::max() - memory;
    (*out)["MemorySwap"] = unlimited ? -1 : memory + swap;
  }
  if (resources.has_memory_swappiness()) {
    (*out)["MemorySwappiness"] = resources.memory_swappiness().value();
  }
  for (const auto& ulimit : spec.ulimits()) {
    (*out)["Ulimits"].push_back(
        {{"Name", ulimit.name()}, {"Soft", ulimit.soft()}, {"Hard", ulimit.hard()}});
  }
}

// "IP name [alias ...]", as in /etc/hosts, becomes one entry a name.
void AddHosts(const pb::ContainerSpec& spec, json* out) {
  for (const std::string& line : spec.hosts()) {
    const std::vector<std::string> words = base::SplitNonEmpty(line, " \t");
    for (std::size_t i = 1; i < words.size(); ++i)
      (*out)["ExtraHosts"].push_back(words[i] + ":" + words[0]);
  }
}

void AddNames(const pb::ContainerSpec& spec, json* out) {
  AddHosts(spec, out);
  AddList("Dns", spec.dns_config().nameservers(), out);
  AddList("DnsSearch", spec.dns_config().search(), out);
  AddList("DnsOptions", spec.dns_config().options(), out);
}

void AddIsolation(const pb::ContainerSpec& spec, json* out) {
  if (spec.isolation() == pb::ContainerSpec::ISOLATION_PROCESS) (*out)["Isolation"] = "process";
  if (spec.isolation() == pb::ContainerSpec::ISOLATION_HYPERV) (*out)["Isolation"] = "hyperv";
}

void AddLogDriver(const pb::Task& task, json* out) {
  const pb::Driver& driver = task.has_log_driver() ? task.log_driver() : task.spec().log_driver();
  if (driver.name().empty() && driver.options().empty()) return;
  json config = json::object();
  for (const auto& [name, value] : driver.options()) config[name] = value;
  (*out)["LogConfig"] = {{"Type", driver.name()}, {"Config", std::move(config)}};
}

std::string PortKey(std::uint32_t number, pb::PortConfig::Protocol protocol) {
  return std::to_string(number) + (protocol == pb::PortConfig::UDP    ? "/udp"
                                   : protocol == pb::PortConfig::SCTP ? "/sctp"
                                                                      : "/tcp");
}

}  // namespace

std::vector<std::string> SecurityOptions(const pb::Privileges& privileges,
                                         const std::optional<std::string>& credential_spec) {
  std::vector<std::string> out;
  const auto add = [&out](const char* key, const std::string& value) {
    if (!value.empty()) out.push_back(key + value);
  };
  const auto& credentials = privileges.credential_spec();
  add("credentialspec=file://", credentials.file());
  add("credentialspec=registry://", credentials.registry());
  if (credential_spec && !credentials.config().empty()) {
    out.push_back("credentialspec=raw://" + *credential_spec);
  } else {
    add("credentialspec=config://", credentials.config());
  }
  const auto& selinux = privileges.selinux_context();
  if (selinux.disable()) out.push_back("label=disable");
  add("label=user:", selinux.user());
  add("label=role:", selinux.role());
  add("label=level:", selinux.level());
  add("label=type:", selinux.type());
  const auto& seccomp = privileges.seccomp();
  if (seccomp.mode() == pb::Privileges::SeccompOpts::UNCONFINED) {
    out.push_back("seccomp=unconfined");
  } else if (seccomp.mode() == pb::Privileges::SeccompOpts::CUSTOM) {
    add("seccomp=", seccomp.profile());
  }
  if (privileges.apparmor().mode() == pb::Privileges::AppArmorOpts::DISABLED) {
    out.push_back("apparmor=unconfined");
  }
  if (privileges.no_new_privileges()) out.push_back("no-new-privileges=true");
  return out;
}

json HostConfig(const pb::Task& task, const CreateContext& context) {
  const pb::ContainerSpec& spec = task.spec().container();
  json out = json::object();
  AddLimits(task, &out);
  AddNames(spec, &out);
  AddIsolation(spec, &out);
  AddLogDriver(task, &out);
  AddList("GroupAdd", spec.groups(), &out);
  AddList("CapAdd", spec.capability_add(), &out);
  AddList("CapDrop", spec.capability_drop(), &out);
  AddMap("Sysctls", spec.sysctls(), &out);
  if (spec.has_init()) out["Init"] = spec.init().value();
  if (spec.read_only()) out["ReadonlyRootfs"] = true;
  const std::int64_t oom_score = context.oom_score.value_or(spec.oom_score_adj());
  if (oom_score != 0) out["OomScoreAdj"] = oom_score;
  AddList("SecurityOpt", SecurityOptions(spec.privileges(), context.credential_spec), &out);
  AddPrivileges(task, &out);
  return out;
}

void AddPorts(const pb::Task& task, json* body) {
  if (!model::StackOf(task).empty() || model::Of(task).Has(option::kExpose)) {
    for (const auto& [number, protocol] : model::ExposedPortsOf(task))
      (*body)["ExposedPorts"][PortKey(number, protocol)] = json::object();
  }
  const auto labelled = privileges::ReadLabels(task);
  // Such a task is refused. It must never get its ports on all addresses.
  if (!labelled.ok()) return;
  const auto ports =
      privileges::ResolveAddresses(labelled->publish_address, task.endpoint().ports());
  for (const auto& [port, addresses] : *ports) {
    if (port.publish_mode() != pb::PortConfig::HOST) continue;
    const std::string key = PortKey(port.target_port(), port.protocol());
    (*body)["ExposedPorts"][key] = json::object();
    // Left empty, the engine chooses.
    json binding = {
        {"HostPort", port.published_port() == 0 ? "" : std::to_string(port.published_port())}};
    json& bindings = (*body)["HostConfig"]["PortBindings"][key];
    if (addresses.empty()) bindings.push_back(binding);
    for (const std::string& address : addresses) {
      binding["HostIp"] = address;
      bindings.push_back(binding);
    }
  }
}

}  // namespace swarm::executor_docker
