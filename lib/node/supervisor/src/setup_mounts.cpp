// Sets up a task's mounts, secrets and configs.
#include <linux/capability.h>

#include <charconv>
#include <filesystem>

#include "conditions/task_notes.h"
#include "model/paths.h"
#include "mount_options/tmpfs.h"
#include "privileges/docker_socket.h"
#include "supervisor/setup.h"

namespace swarm::supervisor {
namespace {

Status Invalid(std::string text) { return {Code::kInvalidArgument, std::move(text)}; }

bool IsAbsolute(const std::string& path) { return path.starts_with('/'); }

// Returns whether the path is relative and has no "..", so that it cannot leave its base folder.
bool StaysInside(const std::string& path) {
  return !IsAbsolute(path) && ("/" + path + "/").find("/../") == std::string::npos;
}

bool ContainsStateFolder(const std::string& source, const NodeRules& rules) {
  std::string prefix = model::CleanPath(source);
  if (prefix != "/") prefix += '/';
  std::error_code ignored;
  const std::string real = std::filesystem::canonical(rules.state_dir, ignored);
  return (rules.state_dir + "/").starts_with(prefix) || (real + "/").starts_with(prefix);
}

void SetUpBind(const pb::Mount& mount, const NodeRules& rules, PlanMount* out) {
  using Options = pb::Mount::BindOptions;
  const Options& options = mount.bind_options();
  out->recursive = !options.nonrecursive();
  out->read_only_recursive = !options.readonlynonrecursive();
  out->create_source = options.createmountpoint();
  switch (options.propagation()) {
    case Options::SHARED:
    case Options::RSHARED:
      out->propagation = PlanMount::Propagation::kShared;
      break;
    case Options::SLAVE:
    case Options::RSLAVE:
      out->propagation = PlanMount::Propagation::kSlave;
      break;
    default:
      out->propagation = PlanMount::Propagation::kPrivate;
  }
  out->propagation_recursive = options.propagation() == Options::RSHARED ||
                               options.propagation() == Options::RSLAVE ||
                               options.propagation() == Options::RPRIVATE;
  // Use slave propagation for a mount that contains the state folder. A private mount would keep
  // cluster volumes mounted after the node has released them. A Docker Engine has this default too.
  if (options.propagation() == Options::RPRIVATE && ContainsStateFolder(mount.source(), rules)) {
    out->propagation = PlanMount::Propagation::kSlave;
  }
}

Status SetUpVolume(const pb::Mount& mount, const pb::Task& task, int number, const NodeRules& rules,
                   PlanMount* out) {
  const std::string& name = mount.source();
  if (IsAbsolute(name)) {
    return Invalid("invalid volume mount source, must not be an absolute path: " + name);
  }
  SWARM_RETURN_IF_ERROR(SetUpVolumeDriver(volumes::VolumeOf(mount), out));
  out->copy_image = !mount.volume_options().nocopy();
  if (name.empty()) {
    // An anonymous volume belongs to this task alone, and is removed with it.
    out->source = rules.state_dir + "/tasks/" + task.id() + "/volumes/" + std::to_string(number);
  } else {
    SWARM_RETURN_IF_ERROR(volumes::CheckVolumeName(name));
    out->source = rules.state_dir + "/volumes/" + name;
  }
  const std::string& subpath = mount.volume_options().subpath();
  if (subpath.empty()) return Status::Ok();
  if (!StaysInside(subpath))
    return Invalid("volume subpath " + subpath + " leads out of the volume");
  out->subpath = subpath;
  return Status::Ok();
}

Status SetUpTmpfs(const pb::Mount& mount, PlanMount* out) {
  if (!mount.source().empty()) return Invalid("invalid tmpfs source, source must be empty");
  const pb::Mount::TmpfsOptions& options = mount.tmpfs_options();
  char mode[16];
  const unsigned bits = options.mode() == 0 ? 01777U : options.mode() & 07777U;
  const auto end = std::to_chars(mode, mode + sizeof mode, bits, 8).ptr;
  out->options = "mode=" + std::string(mode, end);
  out->default_mode = options.mode() == 0;
  if (options.size_bytes() > 0) out->options += ",size=" + std::to_string(options.size_bytes());
  for (const std::string& option : mount_options::ParseTmpfsOptions(options.options())) {
    if (option == "exec" || option == "noexec") {
      out->executable = option == "exec";
    } else {
      out->options += "," + option;
    }
  }
  return Status::Ok();
}

Status SetUpMount(const pb::Mount& mount, const pb::Task& task, int number, const NodeRules& rules,
                  PlanMount* out) {
  if (!IsAbsolute(mount.target())) {
    return Invalid("invalid mount target, must be an absolute path: " + mount.target());
  }
  out->target = mount.target();
  while (out->target.size() > 1 && out->target.back() == '/') out->target.pop_back();
  if (out->target == "/") {
    return Invalid("invalid mount target, \"/\" cannot be replaced: choose a folder below");
  }
  out->read_only = mount.readonly();
  switch (mount.type()) {
    case pb::Mount::BIND: {
      if (!IsAbsolute(mount.source())) {
        return Invalid("invalid bind mount source, must be an absolute path: " + mount.source());
      }
      // A borrowed folder is another executor's volume. Treat it as a volume, so that it is owned
      // by the user of the first task that writes to it.
      const bool borrowed = !rules.containers && conditions::IsBorrowed(task, mount.source());
      out->kind = borrowed ? PlanMount::Kind::kVolume : PlanMount::Kind::kBind;
      SWARM_ASSIGN_OR_RETURN(const std::string socket,
                             privileges::SocketOfTask(task, rules.docker_socket));
      out->source = privileges::BindSource(mount.source(), socket);
      SetUpBind(mount, rules, out);
      return Status::Ok();
    }
    case pb::Mount::VOLUME:
      out->kind = PlanMount::Kind::kVolume;
      return SetUpVolume(mount, task, number, rules, out);
    case pb::Mount::TMPFS:
      out->kind = PlanMount::Kind::kTmpfs;
      return SetUpTmpfs(mount, out);
    default:
      return Unsupported("mounts of type " + pb::Mount::Type_Name(mount.type()));
  }
}

// Accepts only numeric IDs, as Docker Engines do for this field.
Result<std::int64_t> ParseId(const std::string& text, const std::string& file) {
  std::int64_t out = 0;
  if (text.empty()) return out;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out);
  if (error != std::errc() || end != text.data() + text.size() || out < 0) {
    return Status(Code::kInvalidArgument,
                  "\"" + text + "\" is not the number of a user or group, for file " + file);
  }
  return out;
}

Status AddFile(const pb::FileTarget& file, std::string_view folder, TaskSetup::Source source,
               TaskSetup* out) {
  PlanFile plan;
  if (file.name().empty() || (!IsAbsolute(file.name()) && !StaysInside(file.name()))) {
    return Invalid("\"" + file.name() + "\" is not a name for the file of a secret or config");
  }
  plan.target = IsAbsolute(file.name()) ? file.name() : std::string(folder) + file.name();
  SWARM_ASSIGN_OR_RETURN(plan.user, ParseId(file.uid(), file.name()));
  SWARM_ASSIGN_OR_RETURN(plan.group, ParseId(file.gid(), file.name()));
  plan.mode = file.mode() & 07777;
  out->plan.files.push_back(std::move(plan));
  out->sources.push_back(std::move(source));
  return Status::Ok();
}

}  // namespace

Status SetUpMounts(const pb::Task& task, const NodeRules& rules, TaskSetup* setup) {
  Plan* const plan = &setup->plan;
  setup->folders = volumes::BindFoldersOf(task);
  const pb::ContainerSpec& container = task.spec().container();
  plan->read_only = container.read_only();
  for (const pb::Mount& written : container.mounts()) {
    const pb::Mount mount = volumes::WithSlotSource(task, written);
    if (mount.type() == pb::Mount::VOLUME && !mount.source().empty()) {
      setup->named_volumes.push_back(volumes::VolumeOf(mount));
    }
    PlanMount out;
    const int number = static_cast<int>(plan->mounts.size());
    SWARM_RETURN_IF_ERROR(SetUpMount(mount, task, number, rules, &out));
    plan->mounts.push_back(std::move(out));
  }
  if (!plan->private_mounts() || rules.permissions.Has(CAP_SYS_ADMIN)) return Status::Ok();
  return NotPermitted(plan->mounts.empty() ? "a read-only root" : "mounts");
}

Status SetUpFiles(const pb::ContainerSpec& container, const NodeRules& rules, TaskSetup* out) {
  for (const auto& secret : container.secrets()) {
    if (!secret.has_file()) continue;
    SWARM_RETURN_IF_ERROR(AddFile(secret.file(), "/run/secrets/", {true, secret.secret_id()}, out));
  }
  for (const auto& config : container.configs()) {
    if (!config.has_file()) continue;
    SWARM_RETURN_IF_ERROR(AddFile(config.file(), "/", {false, config.config_id()}, out));
  }
  if (out->plan.files.empty() || rules.permissions.Has(CAP_SYS_ADMIN)) return Status::Ok();
  return NotPermitted("secrets and configs");
}

}  // namespace swarm::supervisor
