#include "haproxy.h"

#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <pwd.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <memory>
#include <utility>

#include <climits>
#include <ctime>
#include <filesystem>
#include <fstream>
#include "base/child_process.h"
#include "base/strings.h"
#include "haproxy_config.h"
#include "listeners.h"
#include "pki/text_keys.h"
#include "start_files.h"

namespace swarm::gateway {
namespace {

using namespace std::chrono_literals;

constexpr timeval kAnswerTimeout{5, 0};
constexpr auto kPollEvery = 10ms;
constexpr auto kStartTimeout = 120s;
constexpr auto kSignalTimeout = 3s;
constexpr std::size_t kMostProcesses = 20;

Status SystemError(const std::string& what) {
  return {Code::kUnavailable, what + ": " + std::strerror(errno)};
}

// Polls until `holds` returns true. HAProxy does not announce that it opens or closes its socket.
template <class Condition>
bool Await(std::chrono::milliseconds timeout, Condition holds) {
  for (; !holds(); timeout -= kPollEvery) {
    if (timeout <= 0ms) return false;
    poll(nullptr, 0, kPollEvery.count());
  }
  return true;
}

// Returns the IDs of `user`, or nullopt if swarmd is not root and so cannot switch users.
Result<std::optional<UserIds>> IdsOf(const std::string& user) {
  if (geteuid() != 0) return std::optional<UserIds>();
  passwd entry{};
  passwd* found = nullptr;
  std::array<char, 4096> texts{};
  getpwnam_r(user.c_str(), &entry, texts.data(), texts.size(), &found);
  if (found != nullptr && found->pw_uid != 0) {
    return std::optional(UserIds{found->pw_uid, found->pw_gid});
  }
  return Status(Code::kFailedPrecondition,
                "the proxy cannot run as the user " + user +
                    ": set the gateway's setting `user` to an existing user other than root");
}

// Returns the lines in which HAProxy says why it did not start.
std::string Alerts(const base::Fd& output) {
  std::vector<std::string> lines = base::SplitNonEmpty(base::ReadMemoryFile(output, 8192), "\n");
  std::erase_if(lines, [](const std::string& line) {
    return line.starts_with("[NOTICE]") || line.starts_with("[WARNING]");
  });
  // Strip the process ID, which would make the error differ at each attempt.
  for (std::string& line : lines) {
    if (const auto at = line.find(") : "); at != std::string::npos) line.erase(0, at + 4);
  }
  return base::Join(lines, " ");
}

}  // namespace

base::Fd Haproxy::Connect() const {
  // Connect through /proc/self/fd, because the folder's path may be too long for a socket address.
  const base::Fd folder(open(options_.folder.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!folder) return {};
  sockaddr_un at{};
  at.sun_family = AF_UNIX;
  ("/proc/self/fd/" + std::to_string(folder.get()) + "/" + kAdminSocket)
      .copy(at.sun_path, sizeof at.sun_path - 1);
  base::Fd out(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  for (const int option : {SO_RCVTIMEO, SO_SNDTIMEO}) {
    setsockopt(out.get(), SOL_SOCKET, option, &kAnswerTimeout, sizeof kAnswerTimeout);
  }
  if (connect(out.get(), reinterpret_cast<const sockaddr*>(&at), sizeof at) != 0) return {};
  return out;
}

bool Haproxy::IsRunning() {
  std::erase_if(children_, [](const base::ChildProcess& child) { return child.HasEnded(); });
  const base::Fd socket = Connect();
  // Any other error means that the process exists, but hangs with a full backlog.
  if (!socket) return errno != ENOENT && errno != ECONNREFUSED;
  ucred peer{};
  socklen_t size = sizeof peer;
  if (getsockopt(socket.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0) pid_ = peer.pid;
  return true;
}

Status Haproxy::Start(const WantedSites& wanted) {
  if (::access(options_.program.c_str(), X_OK) != 0) {
    return {Code::kFailedPrecondition,
            options_.program + " is missing: run `apt-get install haproxy` on this node"};
  }
  SWARM_ASSIGN_OR_RETURN(const auto ids, IdsOf(options_.user));
  if (mkdir(options_.folder.c_str(), 0700) != 0 && errno != EEXIST) {
    return SystemError("cannot create the folder " + options_.folder);
  }
  pid_t earlier = IsRunning() ? pid_ : 0;
  Listeners listeners = OpenListeners(options_.addresses, earlier);
  // No socket was taken over, because the addresses have changed or Linux is older than 5.6. So the
  // earlier process must free the ports first.
  if (earlier != 0 && !listeners.shared) {
    Drain();
    earlier = 0;
    listeners = {};
    listeners = OpenListeners(options_.addresses, 0);
  }
  if (listeners.sockets.empty()) return listeners.error;
  MapEntries entries = {{kFingerprintKey, Fingerprint(wanted)},
                        {kHealthyUntilKey, HealthyUntil(listeners.lacking.empty())}};
  if (!listeners.lacking.empty()) entries[kLackingKey] = base::Join(listeners.lacking, ",");
  StartFiles files(options_.folder, STDERR_FILENO + 1 + listeners.sockets.size());
  Status status;
  // A single refused certificate makes HAProxy fail to start. In that case start without
  // certificates; the runtime API then loads them one by one.
  for (const bool with_certificates : {true, false}) {
    status = files.Write(entries, wanted, with_certificates);
    if (status.ok()) status = Spawn(listeners, files, ids, wanted, earlier);
    if (status.ok()) break;
  }
  // Limit the number of replaced processes, because a WebSocket can keep each of them alive for a
  // day.
  if (children_.size() > kMostProcesses) children_.front().Signal(SIGKILL);
  return status;
}

Status Haproxy::Spawn(const Listeners& listeners, const StartFiles& files,
                      std::optional<UserIds> ids, const WantedSites& wanted, pid_t earlier) {
  const base::Fd output = base::MemoryFile();
  std::vector<int> descriptors{base::kDevNull, output.get(), output.get()};

  std::vector<ListeningSocket> sockets;
  for (const Listeners::Socket& socket : listeners.sockets) {
    sockets.push_back({static_cast<int>(descriptors.size()), socket.tls});
    descriptors.push_back(socket.fd.get());
  }
  for (const base::Fd& file : files.files()) descriptors.push_back(file.get());
  const base::Fd config = base::MemoryFile(HaproxyConfig(sockets, ids, wanted));
  if (!config || !output) return SystemError("cannot prepare the proxy's configuration");
  const std::string config_path = "/proc/self/fd/" + std::to_string(descriptors.size());
  descriptors.push_back(config.get());
  std::vector<std::string> command = {options_.program, "-C", options_.folder, "-f", config_path};
  // With -sf, the new process tells the old process to drain, even if swarmd dies now.
  if (earlier != 0) command.insert(command.end(), {"-sf", std::to_string(earlier)});
  base::ChildProcess child = base::Spawn({.command = std::move(command),
                                          .descriptors = std::move(descriptors),
                                          .own_process_group = true,
                                          .outlives_owner = true});
  if (!child) return SystemError("cannot start " + options_.program);
  return AwaitStart(std::move(child), output);
}

Status Haproxy::AwaitStart(base::ChildProcess child, const base::Fd& output) {
  bool ended = false;
  const bool settled = Await(kStartTimeout, [&] {
    ended = child.HasEnded();
    return ended || (IsRunning() && pid_ == child.pid() && Ask("show version").ok());
  });
  if (!settled) child.Wait(0ms);
  if (ended || !settled) {
    return {Code::kUnavailable, options_.program + " does not start: " + Alerts(output)};
  }
  children_.push_back(std::move(child));
  return Status::Ok();
}

Result<std::string> Haproxy::Ask(const std::string& command) const {
  const std::string line = command + "\n";
  errno = 0;
  const base::Fd socket = Connect();
  if (socket && send(socket.get(), line.data(), line.size(), MSG_NOSIGNAL) ==
                    static_cast<ssize_t>(line.size())) {
    // A complete answer ends with an empty line.
    const std::string answer = base::ReadAll(socket.get());
    if (answer == "\n" || answer.ends_with("\n\n")) return std::string(base::Trim(answer));
  }
  return Status(errno == EAGAIN ? Code::kDeadlineExceeded : Code::kUnavailable,
                "the proxy does not answer");
}

// Sends the signal, and returns whether the process then closes its admin socket and its ports.
bool Haproxy::Signal(int signal) {
  if (IsRunning() && pid_ > 0) kill(pid_, signal);
  return Await(kSignalTimeout, [this] { return !IsRunning(); });
}

void Haproxy::Drain() {
  if (!Signal(SIGUSR1)) Kill();
}

void Haproxy::Kill() {
  Signal(SIGKILL);
  // Search /proc for replaced processes: they have no socket any more, and may be children of an
  // earlier swarmd. Compare only the file name, because each release's archive has the program in a
  // different folder.
  const std::string name = std::filesystem::path(options_.program).filename();
  const std::string own = base::Join({name, "-C", options_.folder, ""}, {"\0", 1});
  std::error_code error;
  for (std::filesystem::directory_iterator at("/proc", error), end; at != end;
       at.increment(error)) {
    const auto process =
        static_cast<pid_t>(std::strtol(at->path().filename().c_str(), nullptr, 10));
    const base::Fd command(
        process > 0 ? open((at->path() / "cmdline").c_str(), O_RDONLY | O_CLOEXEC) : -1);
    const std::string line = command ? base::ReadAll(command.get(), PATH_MAX + own.size()) : "";
    if (line.substr(line.rfind('/', line.find('\0')) + 1).starts_with(own)) kill(process, SIGKILL);
  }
}

bool Haproxy::HasReplacedCode() const {
  std::ifstream mappings("/proc/" + std::to_string(pid_) + "/maps");
  for (std::string line; std::getline(mappings, line);) {
    if (line.contains(" r-xp ") && line.ends_with(" (deleted)")) return true;
  }
  return false;
}

// The health status never expires, because the proxy keeps serving while swarmd is stopped.
std::string HealthyUntil(bool healthy) { return healthy ? "99999999999" : "0"; }

std::string Haproxy::Fingerprint(const WantedSites& wanted) const {
  struct stat program{};
  stat(options_.program.c_str(), &program);
  // The trusted services are included, because only a new process closes the open connections of a
  // service that is no longer trusted.
  return pki::Sha256Digest(
      base::Join({HaproxyConfig({{0, false}, {0, true}}, UserIds(), wanted), options_.user,
                  base::Join(options_.addresses, ","), std::to_string(program.st_mtime),
                  base::Join(wanted.trusted.services(), ",")},
                 "\n"));
}

}  // namespace swarm::gateway
