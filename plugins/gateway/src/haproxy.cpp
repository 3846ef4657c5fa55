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
#include <sys/wait.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <memory>
#include <utility>

#include "base/child_process.h"
#include "base/strings.h"
#include "haproxy_config.h"
#include "pki/text_keys.h"

namespace swarm::gateway {
namespace {

using namespace std::chrono_literals;

constexpr timeval kAnswerTimeout{5, 0};
constexpr auto kPollEvery = 10ms;
constexpr auto kStartTimeout = 30s;
constexpr auto kSignalTimeout = 3s;

Status SystemError(const std::string& what) {
  return {Code::kUnavailable, what + ": " + std::strerror(errno)};
}

// HAProxy announces neither that its socket is open nor that it is closed.
template <class Condition>
bool Await(std::chrono::milliseconds timeout, Condition holds) {
  for (; !holds(); timeout -= kPollEvery) {
    if (timeout <= 0ms) return false;
    poll(nullptr, 0, kPollEvery.count());
  }
  return true;
}

// Nothing if swarmd is not root, because it then cannot give the process another user.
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
                    ": name one that exists and is not root in the gateway's setting `user`");
}

// Empty if the machine has no IPv6.
Result<base::Fd> Listen(const std::string& address, const std::string& port) {
  addrinfo hints{};
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (getaddrinfo(address.c_str(), port.c_str(), &hints, &found) != 0) {
    return Status(Code::kInvalidArgument, address + " is no IP address");
  }
  const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> at(found, &freeaddrinfo);
  base::Fd out(socket(at->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (!out && errno == EAFNOSUPPORT && address == "::") return out;
  const int on = 1;
  setsockopt(out.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  // An address that moves between machines may be on another one now.
  setsockopt(out.get(), IPPROTO_IP, IP_FREEBIND, &on, sizeof on);
  // Otherwise IPv4 clients would have addresses such as ::ffff:192.0.2.1.
  if (at->ai_family == AF_INET6) setsockopt(out.get(), IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof on);
  if (bind(out.get(), at->ai_addr, at->ai_addrlen) == 0 && listen(out.get(), SOMAXCONN) == 0) {
    return out;
  }
  if (errno != EADDRINUSE) return SystemError("the proxy cannot listen on port " + port);
  return Status(Code::kUnavailable,
                "port " + port +
                    " is in use by another program: stop the one that `ss -ltnp "
                    "sport = :" +
                    port + "` shows on this node");
}

// The lines in which HAProxy says why it has not started.
std::string Alerts(const base::Fd& output) {
  std::vector<std::string> lines = base::SplitNonEmpty(base::ReadMemoryFile(output, 8192), "\n");
  std::erase_if(lines, [](const std::string& line) {
    return line.starts_with("[NOTICE]") || line.starts_with("[WARNING]");
  });
  // The id of the process would make each attempt's error a new one.
  for (std::string& line : lines) {
    if (const auto at = line.find(") : "); at != std::string::npos) line.erase(0, at + 4);
  }
  return base::Join(lines, " ");
}

}  // namespace

base::Fd Haproxy::Connect() const {
  // The folder's own path may be too long for the address of a socket.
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

bool Haproxy::Runs() {
  std::erase_if(children_, [](pid_t child) { return waitpid(child, nullptr, WNOHANG) != 0; });
  const base::Fd socket = Connect();
  // The backlog of a process that hangs fills up.
  if (!socket) return errno != ENOENT && errno != ECONNREFUSED;
  ucred peer{};
  socklen_t size = sizeof peer;
  if (getsockopt(socket.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0) pid_ = peer.pid;
  return true;
}

Status Haproxy::Start() {
  if (::access(options_.program.c_str(), X_OK) != 0) {
    return {Code::kFailedPrecondition,
            options_.program + " is missing: run `apt-get install haproxy` on this node"};
  }
  SWARM_ASSIGN_OR_RETURN(const auto ids, IdsOf(options_.user));
  if (mkdir(options_.folder.c_str(), 0700) != 0 && errno != EEXIST) {
    return SystemError("cannot make the folder " + options_.folder);
  }
  const base::Fd output = base::MemoryFile();
  std::vector<int> descriptors{base::kDevNull, output.get(), output.get()};
  std::vector<base::Fd> listeners;
  std::vector<ListeningSocket> sockets;
  const std::vector<std::string> all{"0.0.0.0", "::"};
  for (const std::string& address : options_.addresses.empty() ? all : options_.addresses) {
    for (const bool tls : {false, true}) {
      SWARM_ASSIGN_OR_RETURN(base::Fd listener, Listen(address, tls ? "443" : "80"));
      if (!listener) continue;
      sockets.push_back({static_cast<int>(descriptors.size()), tls});
      descriptors.push_back(listener.get());
      listeners.push_back(std::move(listener));
    }
  }
  const base::Fd config = base::MemoryFile(HaproxyConfig(sockets, ids));
  if (!config || !output) return SystemError("cannot prepare the proxy's configuration");
  const std::string config_path = "/dev/fd/" + std::to_string(descriptors.size());
  descriptors.push_back(config.get());
  const pid_t child =
      base::Spawn({.command = {options_.program, "-C", options_.folder, "-f", config_path},
                   .descriptors = std::move(descriptors),
                   .own_process_group = true});
  if (child < 0) return SystemError("cannot start " + options_.program);
  return AwaitStart(child, output);
}

Status Haproxy::AwaitStart(pid_t child, const base::Fd& output) {
  bool ended = false;
  const bool settled = Await(kStartTimeout, [&] {
    ended = waitpid(child, nullptr, WNOHANG) != 0;
    return ended || Ask("show version").ok();
  });
  if (!settled) base::WaitForChild(child, 0ms);
  if (ended || !settled) {
    return {Code::kUnavailable, options_.program + " does not start: " + Alerts(output)};
  }
  children_.push_back(child);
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

// Returns whether the socket is closed afterwards, and the ports with it.
bool Haproxy::Signal(int signal) {
  if (Runs() && pid_ > 0) kill(pid_, signal);
  return Await(kSignalTimeout, [this] { return !Runs(); });
}

void Haproxy::Drain() {
  if (!Signal(SIGUSR1)) Kill();
}

void Haproxy::Kill() { Signal(SIGKILL); }

std::string Haproxy::Fingerprint() const {
  struct stat program{};
  stat(options_.program.c_str(), &program);
  return pki::Sha256Digest(
      base::Join({HaproxyConfig({{0, false}, {0, true}}, UserIds()), options_.user,
                  base::Join(options_.addresses, ","), std::to_string(program.st_mtime)},
                 "\n"));
}

}  // namespace swarm::gateway
