#include "manager/ssh_sharing.h"

#include <absl/strings/str_replace.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <optional>
#include <utility>

#include "access/local_socket.h"
#include "base/child_process.h"
#include "cli/programs.h"
#include "manager/ssh_tunnel.h"
#include "pki/text_keys.h"

namespace swarm::ctl {
namespace {

// An ssh configuration that includes the user's, and then sets defaults: ssh keeps the first value
// of each option. It reveals which options the user has set. Plain `ssh -G` cannot, because it
// prints the same for `ControlMaster no` as for no setting.
constexpr std::string_view kWithSharingDefaults =
    "Include ~/.ssh/config\nInclude /etc/ssh/ssh_config\n"
    "ControlMaster auto\nControlPath unset\nControlPersist 60\n";
constexpr const char* kForwardedSuffix = ".forwarded";

// Returns what ssh prints, or nothing if it fails. These calls do not use the network.
std::optional<std::string> AskSsh(std::vector<std::string> words,
                                  const std::vector<std::string>& machine,
                                  std::string_view input = {}) {
  words.insert(words.begin(), "ssh");
  words.insert(words.end(), machine.begin(), machine.end());
  const base::Captured run = base::Capture(
      {.command = std::move(words), .search_path = true, .inherits_environment = true},
      {.input = input, .timeout = std::chrono::minutes(1)});
  return run.status == 0 ? std::optional(run.output) : std::nullopt;
}

std::string SshSetting(const std::string& configuration, const std::string& name) {
  const std::size_t line = configuration.find("\n" + name + " ");
  if (line == std::string::npos) return "";
  const std::size_t begin = line + name.size() + 2;
  return configuration.substr(begin, configuration.find('\n', begin) - begin);
}

// Returns a folder for the sockets that only this user can enter, or "" if there is none. Anyone
// who can reach the sockets can use the ssh logins.
std::string PrivateSocketFolder() {
  // Accept only a short, plain path: a socket's path has at most 107 bytes, and ssh splits its
  // options at spaces and colons.
  constexpr std::size_t kLongestFolder = 48;
  const std::string folder = EnvironmentVariable("XDG_RUNTIME_DIR") + "/swarmctl";
  for (const std::string& path : {folder, "/tmp/swarmctl-" + std::to_string(geteuid())}) {
    if (path == "/swarmctl" || path[0] != '/' || path.size() > kLongestFolder ||
        path.find_first_of(" :%$\"'\\") != std::string::npos)
      continue;
    mkdir(path.c_str(), S_IRWXU);
    struct stat info{};
    if (lstat(path.c_str(), &info) == 0 && S_ISDIR(info.st_mode) && info.st_uid == geteuid() &&
        (info.st_mode & (S_IRWXG | S_IRWXO)) == 0)
      return path;
  }
  return "";
}

std::string ShortDigest(const std::string& text, std::size_t size) {
  const std::string digest = pki::Sha256Digest(text);
  return digest.substr(digest.size() - size);
}

}  // namespace

SshSharing::SshSharing(const SshAddress& address)
    : machine_{"--", address.destination}, target_(address.target) {
  if (!address.port.empty()) machine_.insert(machine_.begin(), "-p" + address.port);
  const std::string configuration = AskSsh({"-G"}, machine_).value_or("");
  const std::string folder = configuration.empty() ? "" : PrivateSocketFolder();
  if (folder.empty()) return;
  // Include the ssh agent and the network namespace in the socket's name. A command with another
  // agent must not get this login, and in another namespace the same address is another machine.
  std::error_code unknown;
  const std::string network = std::filesystem::read_symlink("/proc/self/ns/net", unknown);
  socket_prefix_ = folder + "/" +
                   ShortDigest(configuration + EnvironmentVariable("SSH_AUTH_SOCK") + network, 24);
  ChooseOptions(configuration);
}

void SshSharing::ChooseOptions(const std::string& configuration) {
  const std::string defaults =
      AskSsh({"-G", "-F/dev/stdin"}, machine_, kWithSharingDefaults).value_or("");
  std::string master = SshSetting(configuration, "controlmaster");
  control_path_ = SshSetting(configuration, "controlpath");
  if (control_path_.empty()) {
    master = SshSetting(defaults, "controlmaster");
    if (master == "false" || SshSetting(defaults, "controlpath").empty()) return;
    control_path_ = socket_prefix_;
    options_ = {"-oControlMaster=" + master, "-oControlPath=" + socket_prefix_};
  }
  if (master != "auto") return;
  std::string persist = SshSetting(configuration, "controlpersist");
  if (persist == "no") persist = SshSetting(defaults, "controlpersist");
  persists_ = !persist.empty() && persist != "no";
  if (persists_) options_.push_back("-oControlPersist=" + persist);
}

// -F/dev/null skips the user's ssh configuration. Otherwise ssh would add the port forwardings of
// that configuration to the request.
bool SshSharing::Control(const std::vector<std::string>& request) const {
  if (control_path_.empty()) return false;
  std::vector<std::string> words = {"-F/dev/null",
                                    "-S" + absl::StrReplaceAll(control_path_, {{"%", "%%"}})};
  words.insert(words.end(), request.begin(), request.end());
  return AskSsh(std::move(words), machine_).has_value();
}

void SshSharing::Detach() const {
  Control({"-Ostop"});
  if (persists_) unlink(ForwardedPath().c_str());
}

std::string SshSharing::ForwardedPath() const {
  return persists_ ? socket_prefix_ + ShortDigest(target_, 12) + kForwardedSuffix : "";
}

bool SshSharing::Forward() const {
  const std::filesystem::path socket = ForwardedPath();
  // Lock the folder, so that two commands do not remove each other's socket.
  const base::Fd lock(open(socket.parent_path().c_str(), O_RDONLY | O_CLOEXEC));
  flock(lock.get(), LOCK_EX);
  // ssh leaves these sockets behind when it exits.
  std::error_code error;
  for (std::filesystem::directory_iterator at(socket.parent_path(), error), end;
       !error && at != end; at.increment(error)) {
    if (at->path().extension() == kForwardedSuffix && !ConnectToSocket(at->path()))
      unlink(at->path().c_str());
  }
  if (std::filesystem::exists(socket, error)) return true;
  const std::string forwarding = socket.string() + ":" + target_;
  // Cancel first: the connection may remember a forwarding whose socket was deleted.
  Cancel(forwarding);
  return Control({"-Oforward", "-L" + forwarding});
}

void SshSharing::Cancel(const std::string& forwarding) const {
  Control({"-Ocancel", "-L" + forwarding});
}

}  // namespace swarm::ctl
