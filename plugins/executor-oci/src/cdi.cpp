#include "cdi.h"

#include <fmt/core.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <utility>

#include "base/strings.h"

namespace swarm::executor_oci {
namespace {

using Texts = std::vector<std::string>;

struct CdiDevice {
  std::string file;
  YAML::Node common;  // the edits that all devices of the file need
  YAML::Node own;
};

struct CdiCatalog {
  std::map<std::string, CdiDevice> devices;  // by "vendor/class=name"
  std::string unreadable;                    // about the last file that could not be read
};

// A missing key of a constant node is invalid, and throws at most uses.
YAML::Node Child(const YAML::Node& map, const char* key) {
  return map.IsMap() && map[key] ? map[key] : YAML::Node();
}

template <class T>
T ValueAt(const YAML::Node& map, const char* key, const T& otherwise = {}) {
  const YAML::Node value = Child(map, key);
  return value.IsNull() ? otherwise : value.as<T>();
}

CdiCatalog ReadCdiFiles(const Texts& folders) {
  CdiCatalog out;
  for (const std::string& folder : folders) {
    std::set<std::filesystem::path> files;
    std::error_code error;
    for (std::filesystem::directory_iterator entry(folder, error), end; !error && entry != end;
         entry.increment(error)) {
      const auto extension = entry->path().extension();
      if (extension == ".json" || extension == ".yaml") files.insert(entry->path());
    }
    for (const std::filesystem::path& file : files) {
      // One vendor's broken file must not hide the devices of others.
      try {
        const YAML::Node spec = YAML::LoadFile(file);
        for (const YAML::Node& device : Child(spec, "devices")) {
          const std::string name =
              ValueAt<std::string>(spec, "kind") + "=" + ValueAt<std::string>(device, "name");
          // Assigning to a YAML::Node would change the document that it belongs to.
          out.devices.erase(name);
          out.devices.emplace(name, CdiDevice{file, Child(spec, "containerEdits"),
                                              Child(device, "containerEdits")});
        }
      } catch (const std::exception& failure) {
        out.unreadable = fmt::format("; {} cannot be read: {}", file.string(), failure.what());
      }
    }
  }
  return out;
}

// The tools of NVIDIA and AMD name each GPU by its index and its ID, and all of them `all`.
Result<Texts> CdiNamesOfGpus(const privileges::Gpus& gpus, const CdiCatalog& catalog) {
  const auto found = std::ranges::find_if(catalog.devices, [](const auto& device) {
    return device.first.starts_with("nvidia.com/gpu=") || device.first.starts_with("amd.com/gpu=");
  });
  if (found == catalog.devices.end()) {
    return Status(Code::kNotFound,
                  "no CDI file of this node describes a GPU; create one, as with `nvidia-ctk cdi "
                  "generate --output=/etc/cdi/nvidia.yaml`" +
                      catalog.unreadable);
  }
  Texts out = gpus.count < 0 ? Texts{"all"} : gpus.ids;
  for (std::int64_t index = 0; index < gpus.count; ++index) out.push_back(std::to_string(index));
  for (std::string& name : out) name.insert(0, found->first.substr(0, found->first.find('=') + 1));
  return out;
}

// The file may leave the type and the numbers to the machine's own device.
Result<DeviceNode> ToDeviceNode(const YAML::Node& given) {
  DeviceNode out;
  out.path = ValueAt<std::string>(given, "path");
  const auto on_host = ValueAt(given, "hostPath", out.path);
  const auto type = ValueAt<std::string>(given, "type");
  struct stat info{};
  const bool exists =
      stat(on_host.c_str(), &info) == 0 && (S_ISCHR(info.st_mode) || S_ISBLK(info.st_mode));
  out.major_number = ValueAt<std::int64_t>(given, "major");
  out.minor_number = ValueAt<std::int64_t>(given, "minor");
  if (type == "p") return Status(Code::kUnimplemented, out.path + " is a pipe and not a device");
  if (type.empty() || out.major_number == 0) {
    if (!exists) return Status(Code::kNotFound, "this node has no device " + on_host);
    out.major_number = major(info.st_rdev);
    out.minor_number = minor(info.st_rdev);
  }
  out.block = type.empty() ? S_ISBLK(info.st_mode) : type == "b";
  out.mode = ValueAt<unsigned>(given, "fileMode", exists ? info.st_mode : 0666) & 07777;
  out.user = ValueAt<unsigned>(given, "uid", info.st_uid);
  out.group = ValueAt<unsigned>(given, "gid", info.st_gid);
  out.access = ValueAt<std::string>(given, "permissions", "rwm");
  if (out.access == "none") out.access.clear();
  return out;
}

Status AddCdiEdits(const YAML::Node& edits, CdiEdits* out) {
  for (const char* key : {"intelRdt", "netDevices"}) {
    if (Child(edits, key).size() > 0)
      return {Code::kUnimplemented, fmt::format("the executor oci does not support {}", key)};
  }
  out->environment.append_range(ValueAt<Texts>(edits, "env"));
  out->groups.append_range(ValueAt<Texts>(edits, "additionalGids"));
  std::erase(out->groups, "0");
  for (const YAML::Node& given : Child(edits, "deviceNodes")) {
    SWARM_ASSIGN_OR_RETURN(out->devices.emplace_back(), ToDeviceNode(given));
  }
  for (const YAML::Node& given : Child(edits, "mounts")) {
    supervisor::RuntimeMount mount{
        ValueAt<std::string>(given, "containerPath"), ValueAt<std::string>(given, "type", "bind"),
        ValueAt<std::string>(given, "hostPath"), ValueAt<Texts>(given, "options")};
    const auto binds = [](const std::string& option) { return option.ends_with("bind"); };
    if (mount.type == "bind" && std::ranges::none_of(mount.options, binds))
      mount.options.emplace_back("bind");
    out->mounts.push_back(std::move(mount));
  }
  for (const YAML::Node& given : Child(edits, "hooks")) {
    const auto path = ValueAt<std::string>(given, "path");
    nlohmann::json hook = {{"path", path},
                           {"args", ValueAt(given, "args", Texts{path})},
                           {"env", ValueAt<Texts>(given, "env")}};
    if (const int seconds = ValueAt<int>(given, "timeout"); seconds > 0) hook["timeout"] = seconds;
    out->hooks[ValueAt<std::string>(given, "hookName")].push_back(std::move(hook));
  }
  return {};
}

}  // namespace

Result<CdiEdits> FindCdiEdits(const privileges::Labelled& labelled, const Texts& folders) {
  CdiEdits out;
  Texts names = labelled.keys.cdi_devices;
  if (names.empty() && !labelled.gpus) return out;
  const CdiCatalog catalog = ReadCdiFiles(folders);
  if (labelled.gpus) {
    SWARM_ASSIGN_OR_RETURN(const Texts gpus, CdiNamesOfGpus(*labelled.gpus, catalog));
    names.append_range(gpus);
  }
  std::set<std::string> files;
  for (const std::string& name : names) {
    const auto found = catalog.devices.find(name);
    if (found == catalog.devices.end()) {
      return Status(Code::kNotFound,
                    fmt::format("no file in {} describes the CDI device {}; create one with the "
                                "vendor's tool, or keep the service off this node{}",
                                base::Join(folders, " or "), name, catalog.unreadable));
    }
    const auto& [file, common, own] = found->second;
    Status added;
    try {
      if (files.insert(file).second) added = AddCdiEdits(common, &out);
      if (added.ok()) added = AddCdiEdits(own, &out);
    } catch (const YAML::Exception& failure) {
      added = {Code::kFailedPrecondition, failure.what()};
    }
    if (!added.ok()) return added.WithContext(fmt::format("CDI device {} in {}", name, file));
  }
  return out;
}

}  // namespace swarm::executor_oci
