// HostConfig's Mounts, and the volumes to be made before.
#include <array>
#include <string>
#include <utility>

#include "conditions/volume_notes.h"
#include "create_body.h"
#include "mount_options/tmpfs.h"
#include "names.h"
#include "privileges/docker_socket.h"

namespace swarm::executor_docker {
namespace {

using nlohmann::json;

// The engine ignores what it does not know, so what it is too old for is refused here.
Status Needs(bool used, const char* option, engine::ApiVersion version, const pb::Mount& mount,
             const CreateContext& context) {
  if (!used || context.api >= version) return {};
  return {Code::kFailedPrecondition, "mount at " + mount.target() + ": the option " + option +
                                         " needs an engine with API " + version.ToString() +
                                         "; this one has " + context.api.ToString()};
}

const char* Propagation(const pb::Mount::BindOptions& options) {
  static constexpr std::array kNames = {"rprivate", "private", "rshared",
                                        "shared",   "rslave",  "slave"};
  const auto index = static_cast<std::size_t>(options.propagation());
  return index < kNames.size() ? kNames[index] : kNames[0];
}

// The engine refuses an explicit "rprivate" for a source that contains its own data, such as "/".
// Compose's short form has options only to get its folder created.
bool NamesPropagation(const pb::Mount::BindOptions& options) {
  return !options.createmountpoint() || options.propagation() != pb::Mount::BindOptions::RPRIVATE;
}

// Before API 1.42, only an entry of Binds creates its source. Returns "" if the mount needs none,
// or cannot be written as one.
std::string BindText(const pb::Mount& mount, const CreateContext& context) {
  const auto& options = mount.bind_options();
  const std::string source = privileges::BindSource(mount.source(), context.docker_socket);
  if (mount.type() != pb::Mount::BIND || !options.createmountpoint() ||
      context.api >= engine::ApiVersion{1, 42} || options.nonrecursive() ||
      options.readonlynonrecursive() || options.readonlyforcerecursive() ||
      (source + mount.target()).find(':') != std::string::npos) {
    return "";
  }
  const std::string text = source + ":" + mount.target() + (mount.readonly() ? ":ro" : ":rw");
  return NamesPropagation(options) ? text + "," + Propagation(options) : text;
}

Status AddBindOptions(const pb::Mount& mount, const CreateContext& context, json* out) {
  if (!mount.has_bind_options()) return {};
  const auto& options = mount.bind_options();
  json bind = json::object();
  if (NamesPropagation(options)) bind["Propagation"] = Propagation(options);
  if (options.nonrecursive()) bind["NonRecursive"] = true;
  SWARM_RETURN_IF_ERROR(
      Needs(options.createmountpoint(), "create-mountpoint", {1, 42}, mount, context));
  if (options.createmountpoint()) bind["CreateMountpoint"] = true;
  SWARM_RETURN_IF_ERROR(
      Needs(options.readonlynonrecursive(), "readonly-nonrecursive", {1, 44}, mount, context));
  if (options.readonlynonrecursive()) bind["ReadOnlyNonRecursive"] = true;
  SWARM_RETURN_IF_ERROR(
      Needs(options.readonlyforcerecursive(), "readonly-force-recursive", {1, 44}, mount, context));
  if (options.readonlyforcerecursive()) bind["ReadOnlyForceRecursive"] = true;
  (*out)["BindOptions"] = std::move(bind);
  return {};
}

json DriverConfig(const pb::Driver& driver) {
  json options = json::object();
  for (const auto& [key, value] : driver.options()) options[key] = value;
  return {{"Name", driver.name()}, {"Options", std::move(options)}};
}

json Labels(const pb::Mount::VolumeOptions& options) {
  json labels = json::object();
  for (const auto& [key, value] : options.labels()) labels[key] = value;
  labels.erase(conditions::KeyOf(conditions::EngineNote::kStoredIn));
  return labels;
}

Status AddVolumeOptions(const pb::Mount& mount, const CreateContext& context, json* out) {
  if (!mount.has_volume_options()) return {};
  const auto& options = mount.volume_options();
  json volume = {{"Labels", Labels(options)}};
  if (options.nocopy()) volume["NoCopy"] = true;
  if (options.has_driver_config()) volume["DriverConfig"] = DriverConfig(options.driver_config());
  SWARM_RETURN_IF_ERROR(Needs(!options.subpath().empty(), "subpath", {1, 45}, mount, context));
  if (!options.subpath().empty()) volume["Subpath"] = options.subpath();
  (*out)["VolumeOptions"] = std::move(volume);
  return {};
}

void AddTmpfsOptions(const pb::Mount& mount, json* out) {
  if (!mount.has_tmpfs_options()) return;
  json tmpfs = json::object();
  if (mount.tmpfs_options().size_bytes() > 0) {
    tmpfs["SizeBytes"] = mount.tmpfs_options().size_bytes();
  }
  if (mount.tmpfs_options().mode() != 0) tmpfs["Mode"] = mount.tmpfs_options().mode();
  (*out)["TmpfsOptions"] = std::move(tmpfs);
}

std::string Octal(std::uint32_t mode) {
  std::string out;
  do {
    out.insert(out.begin(), static_cast<char>('0' + mode % 8));
    mode /= 8;
  } while (mode != 0);
  return out;
}

std::string SizeText(std::int64_t bytes) {
  constexpr std::int64_t kStep = 1024;
  const char* suffix = "";
  for (const char* larger : {"k", "m", "g"}) {
    if (bytes % kStep != 0) break;
    bytes /= kStep;
    suffix = larger;
  }
  return std::to_string(bytes) + suffix;
}

// "ro,mode=1777,size=64m,exec"
std::string TmpfsText(const pb::Mount& mount, const std::vector<std::string>& given) {
  std::string out;
  const auto add = [&out](const std::string& option) { out += (out.empty() ? "" : ",") + option; };
  const auto& options = mount.tmpfs_options();
  if (mount.readonly()) add("ro");
  if (options.mode() != 0) add("mode=" + Octal(options.mode()));
  if (options.size_bytes() > 0) add("size=" + SizeText(options.size_bytes()));
  for (const std::string& option : given) add(option);
  return out;
}

const char* TypeName(pb::Mount::Type type) {
  if (type == pb::Mount::BIND) return "bind";
  if (type == pb::Mount::TMPFS) return "tmpfs";
  if (type == pb::Mount::NPIPE) return "npipe";
  return "volume";
}

Result<json> MountBody(const pb::Mount& mount, const CreateContext& context) {
  json out = {{"Type", TypeName(mount.type())}, {"Target", mount.target()}};
  if (!mount.source().empty()) out["Source"] = mount.source();
  if (mount.readonly()) out["ReadOnly"] = true;
  if (mount.type() == pb::Mount::BIND) {
    out["Source"] = privileges::BindSource(mount.source(), context.docker_socket);
    SWARM_RETURN_IF_ERROR(AddBindOptions(mount, context, &out));
  } else if (mount.type() == pb::Mount::VOLUME) {
    SWARM_RETURN_IF_ERROR(AddVolumeOptions(mount, context, &out));
  } else if (mount.type() == pb::Mount::TMPFS) {
    AddTmpfsOptions(mount, &out);
  }
  return out;
}

}  // namespace

Status AddMounts(const pb::ContainerSpec& spec, const CreateContext& context, json* host_config) {
  for (const pb::Mount& mount : spec.mounts()) {
    const auto options = mount_options::ParseTmpfsOptions(mount.tmpfs_options().options());
    // Only this older form takes any option on every engine.
    if (mount.type() == pb::Mount::TMPFS && !options.empty()) {
      (*host_config)["Tmpfs"][mount.target()] = TmpfsText(mount, options);
      continue;
    }
    if (const std::string bind = BindText(mount, context); !bind.empty()) {
      (*host_config)["Binds"].push_back(bind);
      continue;
    }
    SWARM_ASSIGN_OR_RETURN(json body, MountBody(mount, context));
    (*host_config)["Mounts"].push_back(std::move(body));
  }
  for (const BoundFile& file : context.files) {
    // Only this older form can ask for the label; it has no way to write a colon.
    if (context.label_files && file.target.find(':') == std::string::npos) {
      (*host_config)["Binds"].push_back(file.source + ":" + file.target + ":ro,Z");
      continue;
    }
    (*host_config)["Mounts"].push_back(
        {{"Type", "bind"}, {"Source", file.source}, {"Target", file.target}, {"ReadOnly", true}});
  }
  return {};
}

std::vector<json> VolumeBodies(const pb::ContainerSpec& spec) {
  std::vector<json> out;
  for (const pb::Mount& mount : spec.mounts()) {
    const auto& options = mount.volume_options();
    if (mount.type() != pb::Mount::VOLUME || mount.source().empty()) continue;
    if (!options.has_driver_config()) continue;
    const json driver = DriverConfig(options.driver_config());
    out.push_back({{"Name", mount.source()},
                   {"Driver", driver["Name"]},
                   {"DriverOpts", driver["Options"]},
                   {"Labels", Labels(options)}});
  }
  return out;
}

}  // namespace swarm::executor_docker
