// The keys for which SwarmKit's messages have no field. See privileges/container_keys.h.
#include "privileges/container_keys.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

#include "base/strings.h"
#include "base/units.h"
#include "compose/scalars.h"
#include "convert/conversion.h"
#include "model/service.h"

namespace swarm::ctl::convert {
namespace {

// Sets the member that has the key's name. Compose takes an empty value or 0 for an absent key.
Status SetUnlessZero(ServiceDraft& service, const char* key, const std::string& value) {
  if (value.empty() || value == "0") return {};
  return SetContainerKey(service, service.fields[key], key, value);
}

Status ConvertOwnNamespaces(ServiceDraft& service) {
  for (const char* key : {"pid", "ipc", "uts", "cgroup", "userns_mode"}) {
    const Fields given = service.fields[key];
    // namespaces.cpp converts the namespaces of other services. An IPC namespace is private until
    // another service joins it.
    const bool joinable = key == std::string_view("pid") || key == std::string_view("ipc");
    const bool is_default = key == std::string_view("ipc") &&
                            (given.text() == "private" || given.text() == "shareable");
    if (given.text().empty() || is_default || (joinable && NamesOtherService(given))) continue;
    SWARM_RETURN_IF_ERROR(SetContainerKey(service, given, key, given.text()));
  }
  return {};
}

Status ConvertCpuKeys(ServiceDraft& service) {
  const Fields& given = service.fields;
  // The kernel clamps the shares in the same way. A quota of -1 means no limit.
  if (const std::int64_t shares = given["cpu_shares"].integer(); shares > 0) {
    SWARM_RETURN_IF_ERROR(SetUnlessZero(
        service, "cpu_shares", std::to_string(std::clamp<std::int64_t>(shares, 2, 262'144))));
  }
  for (const char* key : {"cpu_period", "cpu_quota"}) {
    if (given[key].integer() > 0)
      SWARM_RETURN_IF_ERROR(SetUnlessZero(service, key, given[key].text()));
  }
  for (const char* key : {"cpu_rt_period", "cpu_rt_runtime"}) {
    std::string microseconds = given[key].text();
    if (const auto time = base::ParseDuration(microseconds, base::DurationSyntax::kGo))
      microseconds = std::to_string(*time / std::chrono::microseconds(1));
    SWARM_RETURN_IF_ERROR(SetUnlessZero(service, key, microseconds));
  }
  const Fields cpus = given["cpuset"];
  return cpus.text().empty() ? Status() : SetContainerKey(service, cpus, "cpuset", cpus.text());
}

Status ConvertBlockIo(ServiceDraft& service) {
  const Fields config = service.fields["blkio_config"];
  if (const Fields weight = config["weight"]; weight.integer() > 0)
    SWARM_RETURN_IF_ERROR(SetContainerKey(service, weight, "blkio_config.weight", weight.text()));
  for (const char* key : {"weight_device", "device_read_bps", "device_read_iops",
                          "device_write_bps", "device_write_iops"}) {
    for (const config::Node& item : config[key].items()) {
      const Fields device(item);
      const std::int64_t amount = device["rate"].size() + device["weight"].integer();
      if (amount == 0) continue;
      SWARM_RETURN_IF_ERROR(SetContainerKey(
          service, device, fmt::format("blkio_config.{}.{}", key, device["path"].text()),
          std::to_string(amount)));
    }
  }
  return {};
}

// Unlike a mode, a umask in quotes is decimal too, unless it begins with 0.
Status ConvertUmask(ServiceDraft& service) {
  const Fields given = service.fields["umask"];
  if (!given.is_text()) return {};
  const auto mask = compose::ResolvePlain(given.text()).and_then([](const std::string& decimal) {
    return compose::ParseInteger(decimal);
  });
  return SetContainerKey(service, given, "umask",
                         mask ? fmt::format("{:04o}", *mask) : given.text());
}

Status ConvertDeviceRules(ServiceDraft& service) {
  std::vector<std::string> rules;
  for (const config::Node& rule : service.fields["device_cgroup_rules"].items())
    rules.push_back(rule.scalar);
  return SetUnlessZero(service, "device_cgroup_rules", base::Join(rules, ","));
}

// Volumes always get a label that containers may use.
Status ConvertRelabeling(ServiceDraft& service) {
  for (const config::Node& item : service.fields["volumes"].items()) {
    const Fields mount(item);
    const Fields label = mount["bind"]["selinux"];
    if (label.text().empty() || mount["type"].text() != "bind") continue;
    SWARM_RETURN_IF_ERROR(SetContainerKey(
        service, label, "selinux." + model::CleanPath(mount["target"].text()), label.text()));
  }
  return {};
}

}  // namespace

Status SetContainerKey(ServiceDraft& service, const Fields& given, const std::string& member,
                       const std::string& value) {
  if (const std::string advice = privileges::WhyInvalidContainerKey(member, value); !advice.empty())
    return given.Error(fmt::format("{} cannot be \"{}\"; {}", service.Path(member), value, advice));
  option::kContainerKey.Set(service.container().mutable_labels(), value, member);
  return {};
}

Status ConvertContainerKeys(Conversion& /*all*/, ServiceDraft& service) {
  for (const auto part : {ConvertOwnNamespaces, ConvertCpuKeys, ConvertBlockIo, ConvertUmask,
                          ConvertDeviceRules, ConvertRelabeling}) {
    SWARM_RETURN_IF_ERROR(part(service));
  }
  for (const char* key : {"domainname", "runtime"})
    SWARM_RETURN_IF_ERROR(SetUnlessZero(service, key, service.fields[key].text()));
  for (const config::Entry& entry : service.fields["annotations"].entries()) {
    SWARM_RETURN_IF_ERROR(SetContainerKey(service, Fields(entry.value), "annotations." + entry.key,
                                          entry.value.scalar));
  }
  const auto keys = privileges::ReadContainerKeys(model::Of(service.out.spec));
  if (keys.ok()) return {};
  return service.fields.Error("services." + service.key + ": " + keys.status().message());
}

}  // namespace swarm::ctl::convert
