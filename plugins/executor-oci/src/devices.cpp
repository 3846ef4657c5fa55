#include "devices.h"

#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <filesystem>

namespace swarm::executor_oci {
namespace {

// Returns whether the runtime gives each container its own instance of this path.
bool IsPerContainer(const std::string& path) {
  for (const char* own : {"/dev/console", "/dev/mqueue", "/dev/ptmx", "/dev/pts", "/dev/shm"}) {
    if (path == own) return true;
  }
  return false;
}

// Adds the devices at or below the path to `out`, and returns whether there are any. Links in
// folders are not followed.
bool AddDevices(const privileges::Device& asked, bool follow, std::vector<DeviceNode>* out) {
  struct stat info{};
  if ((follow ? stat : lstat)(asked.on_host.c_str(), &info) != 0) return false;
  if (S_ISCHR(info.st_mode) || S_ISBLK(info.st_mode)) {
    std::erase_if(*out, [&](const DeviceNode& known) { return known.path == asked.in_container; });
    out->push_back({asked.in_container, S_ISBLK(info.st_mode), major(info.st_rdev),
                    minor(info.st_rdev), info.st_mode & 07777, info.st_uid, info.st_gid,
                    asked.permissions});
    return true;
  }
  if (!S_ISDIR(info.st_mode)) return false;
  bool found = false;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(asked.on_host, error), end; !error && entry != end;
       entry.increment(error)) {
    if (IsPerContainer(entry->path())) continue;
    const std::string inside = std::filesystem::path(asked.in_container) / entry->path().filename();
    found = AddDevices({entry->path(), inside, asked.permissions}, false, out) || found;
  }
  return found;
}

}  // namespace

Result<std::vector<DeviceNode>> FindDevices(const privileges::Labelled& labelled) {
  std::vector<DeviceNode> out;
  if (labelled.privileged) AddDevices({"/dev", "/dev", "rwm"}, true, &out);
  for (const privileges::Device& device : labelled.devices) {
    if (AddDevices(device, true, &out)) continue;
    return Status(Code::kNotFound, "this node has no device " + device.on_host +
                                       "; keep the service off this node with a constraint");
  }
  return out;
}

void AddDeviceNodes(const std::vector<DeviceNode>& devices, bool privileged,
                    nlohmann::json* section) {
  using nlohmann::json;
  for (const DeviceNode& device : devices) {
    json rule = {{"type", device.block ? "b" : "c"},
                 {"major", device.major_number},
                 {"minor", device.minor_number}};
    json node = rule;
    node.update({{"path", device.path},
                 {"fileMode", device.mode},
                 {"uid", device.user},
                 {"gid", device.group}});
    json& nodes = *section->emplace("devices", json::array()).first;
    std::erase_if(nodes.get_ref<json::array_t&>(),
                  [&device](const json& known) { return known["path"] == device.path; });
    nodes.push_back(std::move(node));
    if (privileged || device.access.empty()) continue;
    rule.update({{"allow", true}, {"access", device.access}});
    (*section)["resources"]["devices"].push_back(std::move(rule));
  }
}

}  // namespace swarm::executor_oci
