#include "runtime_config.h"

#include <sys/stat.h>

#include <algorithm>
#include <cstdio>
#include <vector>

#include "supervisor/system.h"
#include "volumes.h"

namespace swarm::executor_oci {
namespace {

constexpr const char* kUnresolved = ": too many levels of symbolic links, or too long a path";

// `object` is a JSON object with at least one member.
std::string WithMember(const std::string& object, const std::string& key,
                       const std::string& value) {
  return "{\"" + key + "\":" + value + "," + object.substr(1);
}

std::string JsonText(const std::string& text) {
  std::string out = "\"";
  for (const char c : text) {
    char escaped[8] = {c};
    if (c == '"' || c == '\\' || static_cast<unsigned char>(c) < ' ') {
      std::snprintf(escaped, sizeof escaped, "\\u%04x", static_cast<unsigned char>(c));
    }
    out += escaped;
  }
  return out + "\"";
}

std::string JsonList(const std::vector<std::string>& texts) {
  std::string out;
  for (const std::string& text : texts) out.append(out.empty() ? "" : ",").append(JsonText(text));
  return "[" + out + "]";
}

std::string JsonUser(const ImageUser& user, std::int64_t umask) {
  std::string list;
  for (const unsigned one : user.groups) list += (list.empty() ? "" : ",") + std::to_string(one);
  return R"({"uid":)" + std::to_string(user.uid) + R"(,"gid":)" + std::to_string(user.gid) +
         R"(,"additionalGids":[)" + list + "]" +
         (umask < 0 ? "" : R"(,"umask":)" + std::to_string(umask)) + "}";
}

// Returns the rest of the first entry that begins with `prefix`, or "".
std::string ValueOf(const std::vector<std::string>& entries, const std::string& prefix) {
  for (const std::string& entry : entries) {
    if (entry.starts_with(prefix)) return entry.substr(prefix.size());
  }
  return {};
}

// Returns the file's mode, or 0 if there is no such file.
mode_t ModeOf(const base::Fd& file) {
  struct stat info{};
  return file && fstat(file.get(), &info) == 0 ? info.st_mode : 0;
}

std::string TmpfsMode(const base::Fd& covered) {
  const mode_t mode = ModeOf(covered);
  char option[16];
  std::snprintf(option, sizeof option, "mode=%o", S_ISDIR(mode) ? mode & 07777 : 01777);
  return option;
}

// Looks up a name with a leading dot in PATH, because crun would take it for a relative path.
std::string FindProgram(const supervisor::AccessRequest& command, const ContainerPaths& paths) {
  const std::string& name = command.command.front();
  if (!name.starts_with('.') || name.find('/') != std::string::npos) return name;
  for (std::string rest = ValueOf(command.environment, "PATH="); !rest.empty();) {
    std::string path = rest.substr(0, rest.find(':'));
    rest.erase(0, path.size() + 1);
    if (!path.starts_with('/')) continue;
    const mode_t mode = ModeOf(paths.Open(path.append("/").append(name)));
    if (S_ISREG(mode) && (mode & 0111) != 0) return path;
  }
  return name;
}

}  // namespace

// Appends the mounts to `json` with their symlinks resolved, because crun creates a missing mount
// point, but not the missing target of a symlink. Returns an error message, or "".
std::string RuntimeConfig::ResolveMounts(std::string* json) {
  for (supervisor::RuntimeMount mount : plan_.container.mounts) {
    const std::string failure = "mount at " + mount.target;
    const auto target = paths_.Resolve(mount.target);
    if (!target) return failure + kUnresolved;
    if (*target == "/") return failure + ": it leads to /, which cannot be replaced";
    const auto is_volume = [&](const supervisor::PlanMount& asked) {
      return asked.kind == supervisor::PlanMount::Kind::kVolume && asked.target == mount.target;
    };
    if (CoversKernelFiles(*target) && std::ranges::any_of(plan_.mounts, is_volume)) {
      return failure + ": " + kMisplacedVolume;
    }
    if (mount.type == "tmpfs" && ValueOf(mount.options, "mode=").empty()) {
      mount.options.push_back(TmpfsMode(paths_.Open(*target)));
    }
    paths_.Mount(*target, mount.type == "bind" ? mount.source : "");
    if (!json->empty()) *json += ',';
    *json += R"({"destination":)" + JsonText(*target) + R"(,"type":)" + JsonText(mount.type) +
             R"(,"source":)" + JsonText(mount.source) + R"(,"options":)" + JsonList(mount.options) +
             "}";
  }
  return {};
}

std::string RuntimeConfig::Write(const ImageUser& user) {
  std::string mounts;
  if (std::string why = ResolveMounts(&mounts); !why.empty()) return why;
  const auto directory = paths_.Resolve(plan_.directory);
  if (!directory) return "working directory " + plan_.directory + kUnresolved;
  supervisor::AccessRequest first;
  first.command = plan_.container.init;
  first.command.insert(first.command.end(), plan_.command.begin(), plan_.command.end());
  first.environment = plan_.environment;
  first.directory = *directory;
  first.terminal = plan_.container.terminal;
  std::string config = WithMember(plan_.container.config, "mounts", "[" + mounts + "]");
  config = WithMember(config, "process", Process(first, user));
  if (supervisor::WriteAtomically("config.json", config, false)) return {};
  return supervisor::WithErrno("cannot write the container's configuration");
}

std::string RuntimeConfig::Process(const supervisor::AccessRequest& command,
                                   const ImageUser& user) const {
  std::vector<std::string> arguments = command.command;
  arguments.front() = FindProgram(command, paths_);
  std::vector<std::string> environment = command.environment;
  if (ValueOf(environment, "HOME=").empty()) {
    std::erase(environment, "HOME=");
    environment.push_back("HOME=" + HomeOf(user.uid, paths_));
  }
  const std::string& common =
      command.privileged ? plan_.container.privileged_process : plan_.container.process;
  std::string out = WithMember(common, "user", JsonUser(user, plan_.container.umask));
  out = WithMember(out, "args", JsonList(arguments));
  out = WithMember(out, "env", JsonList(environment));
  out = WithMember(out, "cwd", JsonText(command.directory));
  if (command.terminal) out = WithMember(out, "terminal", "true");
  if (command.rows == 0) return out;
  return WithMember(out, "consoleSize",
                    R"({"height":)" + std::to_string(command.rows) + R"(,"width":)" +
                        std::to_string(command.columns) + "}");
}

std::string RuntimeConfig::Probe(const ImageUser& user) const {
  supervisor::AccessRequest probe;
  probe.command = plan_.health.command;
  probe.environment = plan_.environment;
  probe.directory = plan_.directory;
  return Process(probe, user);
}

}  // namespace swarm::executor_oci
