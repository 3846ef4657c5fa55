#include "default_executor.h"

#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>

#include <array>
#include <filesystem>
#include <fstream>
#include <string_view>

#include "base/fd.h"
#include "config/token_file.h"

namespace swarm::daemon {
namespace {

constexpr const char* kChoiceFile = "/default-executor";
// Tells a folder that has no choice, or whose choice a user has removed, from an earlier release's.
constexpr const char* kChosenFile = "/executor-chosen";
// The timeout is long, because with socket activation the engine starts only at the first
// connection.
constexpr timeval kEngineTimeout = {20, 0};

bool AnswersPing(int fd, const sockaddr_un& address) {
  constexpr std::string_view kPing = "GET /_ping HTTP/1.0\r\n\r\n";
  setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &kEngineTimeout, sizeof kEngineTimeout);
  setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &kEngineTimeout, sizeof kEngineTimeout);
  if (connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) return false;
  if (send(fd, kPing.data(), kPing.size(), MSG_NOSIGNAL) < 0) return false;
  std::array<char, std::string_view("HTTP/1.0 200").size()> start{};
  if (recv(fd, start.data(), start.size(), MSG_WAITALL) < 0) return false;
  const std::string_view line(start.data(), start.size());
  return line.starts_with("HTTP/1.") && line.ends_with(" 200");
}

// Returns whether the engine behind the socket `fd` is installed as a snap. A snap has a root
// folder of its own, so such an engine cannot mount swarmd's helper programs into containers.
bool IsSnap(int fd) {
  ucred peer{};
  socklen_t size = sizeof peer;
  if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0) return false;
  std::error_code unknown;
  const std::string program =
      std::filesystem::read_symlink("/proc/" + std::to_string(peer.pid) + "/exe", unknown);
  return program.starts_with("/snap/");
}

bool EngineAnswers(std::string_view engine, bool* is_snap) {
  constexpr std::string_view kScheme = "unix://";
  // Assume that a remote engine answers. It cannot be asked here, because only the executor has the
  // TLS keys for it.
  if (!engine.starts_with(kScheme)) return true;
  engine.remove_prefix(kScheme.size());
  // On a machine without an engine, this path may be a link to the node's own Docker API.
  std::error_code no_link;
  if (std::filesystem::read_symlink(engine, no_link).string().ends_with("-docker.sock"))
    return false;
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (engine.size() >= sizeof address.sun_path) return false;
  engine.copy(address.sun_path, engine.size());
  const base::Fd fd(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (!fd || !AnswersPing(fd.get(), address)) return false;
  *is_snap = IsSnap(fd.get());
  return true;
}

bool RanProcessesByDefault(const std::string& state_dir) {
  std::error_code unknown;
  return std::filesystem::exists(state_dir + "/executor-process", unknown) &&
         !std::filesystem::exists(state_dir + kChosenFile, unknown);
}

}  // namespace

DefaultExecutor::DefaultExecutor(const Flags& flags)
    : asks_engine_(flags.command == Flags::Command::kRun ||
                   flags.command == Flags::Command::kCheck) {
  for (const config::Override& flag : flags.overrides) {
    if (flag.flag == "--engine-addr") engine_ = flag.value;
  }
}

Result<std::string> DefaultExecutor::Choose(const std::string& state_dir, bool unversioned) {
  state_dir_ = state_dir;
  std::ifstream file(state_dir + kChoiceFile);
  const auto choose_anew = [this] {
    remembered_ = false;
    return chosen_ =
               asks_engine_ && EngineAnswers(engine_, &is_snap_) && !is_snap_ ? "docker" : "oci";
  };
  remembered_ = file.is_open();
  if (!remembered_ && unversioned && RanProcessesByDefault(state_dir)) return chosen_ = "process";
  if (!remembered_) return choose_anew();
  // Parse the file leniently, because the error message below asks people to edit it.
  std::string bytes(64, '\0');
  file.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  bytes.resize(static_cast<std::size_t>(file.gcount()));
  if (const auto words = config::FindTokens(bytes, "", ""); words.ok()) chosen_ = words->front();
  if (chosen_ == "process" && !unversioned) return choose_anew();
  if (chosen_ == "docker" || chosen_ == "oci" || chosen_ == "process") return chosen_;
  return Status(
      Code::kInvalidArgument,
      state_dir + kChoiceFile +
          " says neither docker, oci nor process; write one of them, or remove the file to let the "
          "node choose again");
}

Status DefaultExecutor::Remember(const std::string& state_dir, FileSystem& files,
                                 const Logger& logger) const {
  const std::string path = state_dir + kChoiceFile;
  const bool is_new = !chosen_.empty() && !remembered_;
  Status saved = files.CreateDirectory(state_dir, 0700);
  if (saved.ok() && is_new) saved = WriteFileAtomically(files, path, chosen_ + "\n", 0600);
  if (saved.ok() && !files.Exists(state_dir + kChosenFile))
    saved = WriteFileAtomically(files, state_dir + kChosenFile, "", 0600);
  // A node that has run before must also start on a full disk. Its next start then tries again.
  if (!is_new) return {};
  if (chosen_ == "process") {
    logger.Warn(
        "this node keeps the default executor process, so it runs no images. To change that, "
        "upgrade all managers, remove the file, and restart swarmd; processes stay processes",
        {{"file", path}});
    return {};
  }
  if (!saved.ok()) return saved.WithContext("node.state_dir");
  if (is_snap_) {
    logger.Info("the Docker Engine is a snap, so this node uses the executor oci",
                {{"engine", engine_}, {"remembered_in", path}});
    return {};
  }
  logger.Info(chosen_ == "docker" ? "a Docker Engine answers, so this node uses the executor docker"
                                  : "no Docker Engine answers, so this node uses the executor oci",
              {{"engine", engine_}, {"remembered_in", path}});
  return {};
}

std::string DefaultExecutor::Note() const {
  if (chosen_.empty()) return "";
  if (remembered_)
    return "the executor auto is " + chosen_ + ", as " + state_dir_ + kChoiceFile + " says";
  if (chosen_ == "process") return "the executor auto stays process, as in the earlier release";
  return "the executor auto becomes docker if an engine answers at " + engine_ +
         " at the first start, else oci";
}

}  // namespace swarm::daemon
