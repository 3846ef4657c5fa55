// The privileges of a service's containers. Privileges that need permission are requested through
// labels, so that the managers' admission policy decides.
#include <algorithm>
#include <set>

#include "convert/conversion.h"
#include "model/options.h"
#include "output/words.h"

namespace swarm::ctl::convert {
namespace {

std::set<std::string> CapabilitiesOf(const Fields& list) {
  std::set<std::string> out;
  for (const config::Node& item : list.items()) {
    const std::string name = ToUpper(Trim(item.scalar));
    if (name == "ALL") return {name};
    out.insert(name.starts_with("CAP_") ? name : "CAP_" + name);
  }
  return out;
}

// As with Docker's client, a capability that is both added and dropped is added.
void ConvertCapabilities(const Fields& service, pb::ContainerSpec* out) {
  const std::set<std::string> added = CapabilitiesOf(service["cap_add"]);
  for (const std::string& name : added) out->add_capability_add(name);
  for (const std::string& name : CapabilitiesOf(service["cap_drop"])) {
    if (!added.contains(name)) out->add_capability_drop(name);
  }
}

// `text` is "disable", or of the form "type:container_t". Returns false for an unknown option.
bool SetSelinuxOption(const std::string& text, pb::Privileges* out) {
  const std::size_t colon = text.find(':');
  const std::string part = text.substr(0, colon);
  const std::string value = text.substr(colon + 1);
  if (text == "disable") {
    out->mutable_selinux_context()->set_disable(true);
  } else if (part == "user") {
    out->mutable_selinux_context()->set_user(value);
  } else if (part == "role") {
    out->mutable_selinux_context()->set_role(value);
  } else if (part == "type") {
    out->mutable_selinux_context()->set_type(value);
  } else if (part == "level") {
    out->mutable_selinux_context()->set_level(value);
  } else {
    return false;
  }
  return true;
}

Status SetSeccomp(const Conversion& all, const Fields& option, const std::string& value,
                  pb::Privileges* out) {
  if (value == "unconfined") {
    out->mutable_seccomp()->set_mode(pb::Privileges::SeccompOpts::UNCONFINED);
  } else if (value != "builtin") {
    const auto profile =
        all.sources.read(value.starts_with('/') ? value : all.project.folder + "/" + value);
    if (!profile.ok()) return option.Error("seccomp profile: " + profile.status().message());
    out->mutable_seccomp()->set_mode(pb::Privileges::SeccompOpts::CUSTOM);
    out->mutable_seccomp()->set_profile(*profile);
  }
  return Status::Ok();
}

// `option` has the form "name=value", or the older "name:value".
Status ConvertSecurityOption(Conversion& all, const Fields& option, ServiceDraft& service) {
  pb::Privileges* out = service.container().mutable_privileges();
  const std::size_t end = option.text().find_first_of("=:");
  const std::string name = option.text().substr(0, end);
  const std::string value = end == std::string::npos ? "" : option.text().substr(end + 1);
  if (name == "seccomp") return SetSeccomp(all, option, value, out);
  if (name == "no-new-privileges") {
    const std::string word = ToLower(Trim(value));
    out->set_no_new_privileges(word != "false" && word != "f" && word != "0");
  } else if (name == "apparmor" && value == "unconfined") {
    out->mutable_apparmor()->set_mode(pb::Privileges::AppArmorOpts::DISABLED);
  } else if (name == "apparmor" || name == "systempaths") {
    // The executor oci has its own version of Docker's default profile.
    if (value != "docker-default") return SetContainerKey(service, option, name, value);
  } else if (name != "label" || !SetSelinuxOption(value, out)) {
    return option.Error(service.Path("security_opt") + ": " + option.text() +
                        " cannot work in a swarm; a service can have no-new-privileges, seccomp, "
                        "apparmor, systempaths, and label with disable, user, role, type or level");
  }
  return Status::Ok();
}

// What the keys `devices`, `gpus` and `reservations.devices` ask for together.
struct WantedDevices {
  std::vector<std::string> paths;
  std::vector<std::string> cdi_names;
  std::vector<Fields> gpus;
};

void AddListedDevice(const Fields& device, WantedDevices* out) {
  std::string text = device["source"].text();
  const std::string& target = device["target"].text();
  const std::string& permissions = device["permissions"].text();
  // The reader has split a CDI name with a colon, such as nvidia.com/gpu=0:1, in the same way.
  if (!target.empty() && target != text) text += ":" + target;
  if (!text.starts_with('/') && text.contains('=')) return out->cdi_names.push_back(text);
  if (!permissions.empty() && permissions != "rwm") text += ":" + permissions;
  out->paths.push_back(text);
}

Status AddRequestedDevice(const Fields& request, bool is_gpu, WantedDevices* out) {
  const std::string& driver = request["driver"].text();
  if (driver == "cdi") {
    const auto names = request["device_ids"].items();
    if (names.empty()) return request.Error("the driver cdi needs the names under device_ids");
    for (const config::Node& name : names) out->cdi_names.push_back(name.scalar);
    return Status::Ok();
  }
  if (!driver.empty() && driver != "nvidia")
    return request["driver"].Error("a device's driver must be nvidia or cdi, not " + driver);
  constexpr std::string_view kOfGpus[] = {"gpu",      "nvidia",  "compute", "compat32",
                                          "graphics", "utility", "video",   "display"};
  const auto capabilities = request["capabilities"].items();
  const bool fits = std::ranges::all_of(capabilities, [&](const config::Node& one) {
    return std::ranges::contains(kOfGpus, one.scalar);
  });
  if (!fits || (capabilities.empty() && !is_gpu)) {
    return request.Error(
        "only devices with the capability gpu, or one of NVIDIA's, can be reserved; name others "
        "with the driver cdi");
  }
  out->gpus.push_back(request);
  return Status::Ok();
}

// The GPU label holds a single request, so the file's requests are added up.
Status ConvertGpus(const std::vector<Fields>& requests, ServiceDraft& service) {
  std::vector<std::string> ids;
  std::set<std::string> capabilities;
  std::int64_t count = 0;
  bool every = false;
  for (const Fields& request : requests) {
    for (const config::Node& one : request["capabilities"].items()) capabilities.insert(one.scalar);
    for (const config::Node& id : request["device_ids"].items()) ids.push_back(id.scalar);
    if (!request["device_ids"].items().empty()) continue;
    const std::int64_t asked = request["count"].integer(-1);
    every |= asked < 0;
    count += std::clamp<std::int64_t>(asked, 0, INT32_MAX);
  }
  if (!every && count == 0 && ids.empty()) return Status::Ok();
  if (!every && count > 0 && !ids.empty()) {
    return requests.back().Error(
        "a service asks for GPUs either by count or by device_ids; use one of them");
  }
  const std::string some = ids.empty() ? std::to_string(count) : "device=" + Join(ids, ",");
  option::kGpus.Set(service.labels(), every ? "all" : some);
  capabilities.erase("gpu");
  if (capabilities.empty()) return Status::Ok();
  return SetContainerKey(service, requests.back(), "gpu_capabilities", Join(capabilities, ","));
}

Status ConvertDevices(ServiceDraft& service) {
  WantedDevices wanted;
  for (const config::Node& item : service.fields["devices"].items())
    AddListedDevice(Fields(item), &wanted);
  for (const config::Node& item : service.fields["gpus"].items())
    SWARM_RETURN_IF_ERROR(AddRequestedDevice(Fields(item), /*is_gpu=*/true, &wanted));
  const Fields reserved = service.fields["deploy"]["resources"]["reservations"]["devices"];
  for (const config::Node& item : reserved.items())
    SWARM_RETURN_IF_ERROR(AddRequestedDevice(Fields(item), /*is_gpu=*/false, &wanted));
  if (!wanted.paths.empty()) option::kDevices.Set(service.labels(), Join(wanted.paths, ","));
  if (!wanted.cdi_names.empty()) {
    SWARM_RETURN_IF_ERROR(
        SetContainerKey(service, service.fields, "cdi_devices", Join(wanted.cdi_names, ",")));
  }
  return ConvertGpus(wanted.gpus, service);
}

}  // namespace

Status ConvertPrivileges(Conversion& all, ServiceDraft& service) {
  // Docker's client always writes this field, and managers distinguish empty from absent.
  service.container().mutable_privileges();
  ConvertCapabilities(service.fields, &service.container());
  for (const config::Node& option : service.fields["security_opt"].items()) {
    SWARM_RETURN_IF_ERROR(ConvertSecurityOption(all, Fields(option), service));
  }
  if (service.fields["privileged"].flag()) option::kPrivileged.Set(service.labels(), "true");
  return ConvertDevices(service);
}

}  // namespace swarm::ctl::convert
