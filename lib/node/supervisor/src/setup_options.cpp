// Sysctls, and the options of volumes and logs. swarmctl checks a stack with the same rules.
#include <algorithm>
#include <charconv>

#include "base/units.h"
#include "model/mount.h"
#include "supervisor/setup.h"

namespace swarm::supervisor {

Status Unsupported(std::string_view what) { return {Code::kUnimplemented, std::string(what)}; }

Status NotPermitted(std::string_view what) {
  return {Code::kFailedPrecondition,
          "swarmd may not give a process " + std::string(what) +
              " on this node; run swarmd as root there, or keep the service off this node"};
}

// Allows only namespaced sysctls, because any other sysctl would change the machine.
Status CheckSysctls(const pb::ContainerSpec& container, bool host_network) {
  constexpr std::string_view kNamespacedSysctls[] = {
      "kernel.domainname", "kernel.msgmax", "kernel.msgmnb", "kernel.msgmni",         "kernel.sem",
      "kernel.shmall",     "kernel.shmmax", "kernel.shmmni", "kernel.shm_rmid_forced"};
  for (const auto& [name, value] : container.sysctls()) {
    const bool network = name.starts_with("net.");
    if (network && host_network) {
      return {Code::kInvalidArgument,
              "sysctl " + name + " is not allowed on the network host; set it on the machine"};
    }
    const bool is_namespaced =
        network || name.starts_with("fs.mqueue.") ||
        std::ranges::find(kNamespacedSysctls, name) != std::end(kNamespacedSysctls);
    if (is_namespaced && !name.contains('/')) continue;
    return {Code::kInvalidArgument,
            "sysctl " + name + " is not in a separate kernel namespace; set it on the machine"};
  }
  return Status::Ok();
}

// Translates the options of Docker's volume driver `local`, which are those of mount(8).
Status SetUpVolumeDriver(const NodeVolume& volume, PlanMount* out) {
  if (!volume.driver().empty() && volume.driver() != "local") {
    return Unsupported("volumes of driver \"" + volume.driver() + "\"");
  }
  for (const auto& [key, value] : volume.options()) {
    if (key == "type") {
      out->type = value;
    } else if (key == "device") {
      out->device = value;
    } else if (key == "o") {
      out->options = value;
    } else {
      return Unsupported("the volume option \"" + key + "\" (only type, device and o)");
    }
  }
  const bool binds = model::HasMountFlag(volume.options(), "bind") ||
                     model::HasMountFlag(volume.options(), "rbind");
  // mount(2) ignores the type for a bind mount.
  if (binds) out->type = "none";
  if (volume.options_size() > 0 && (out->type.empty() || out->device.empty())) {
    return Unsupported("volumes with driver options that lack \"type\" or \"device\"");
  }
  return Status::Ok();
}

Status SetUpOutput(const pb::Driver& driver, Plan* plan) {
  const std::string& name = driver.name();
  if (name == "none") {
    plan->keep_output = false;
    return Status::Ok();
  }
  if (!name.empty() && name != "json-file" && name != "local") {
    return Unsupported("log driver \"" + name + "\" (only json-file, local and none)");
  }
  for (const auto& [key, value] : driver.options()) {
    if (key == "max-size") {
      const std::int64_t size = base::ParseSize(value, base::SizeSyntax::kDocker).value_or(0);
      if (size == 0) {
        return {Code::kInvalidArgument,
                "log option max-size=" + value + " is not a size such as 10m"};
      }
      plan->output_size = std::max<std::int64_t>(size, 1024);
    } else if (key == "max-file") {
      const auto [end, error] =
          std::from_chars(value.data(), value.data() + value.size(), plan->output_files);
      if (error != std::errc() || end != value.data() + value.size() || plan->output_files < 1) {
        return {Code::kInvalidArgument,
                "log option max-file=" + value + " is not a number above 0"};
      }
    } else {
      plan->notes.push_back(std::string(kIgnoredLogOption) + key);
    }
  }
  return Status::Ok();
}

}  // namespace swarm::supervisor
