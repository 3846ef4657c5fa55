#include <fcntl.h>
#include <netdb.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <set>

#include "base/fd.h"
#include "base/strings.h"
#include "machine_check/probes.h"

namespace swarm::machine_check {
namespace {

namespace fs = std::filesystem;

std::string TextOf(const fs::path& file) {
  return base::ReadAll(base::Fd(open(file.c_str(), O_RDONLY | O_CLOEXEC)).get());
}

// Returns the sockets that listen on the port, as /proc/PID/fd names them.
std::set<std::string> SocketsAt(const Port& port) {
  constexpr std::size_t kLocalAddress = 1, kState = 3, kInode = 9;
  const std::string table = port.udp ? "/proc/thread-self/net/udp" : "/proc/thread-self/net/tcp";
  std::set<std::string> out;
  for (const std::string& line : base::Split(TextOf(table) + TextOf(table + "6"), '\n')) {
    const auto words = base::SplitNonEmpty(line, " ");
    if (words.size() <= kInode || (!port.udp && words[kState] != "0A")) continue;
    const std::string number = base::Split(words[kLocalAddress], ':').back();
    if (std::strtol(number.c_str(), nullptr, 16) == port.number)
      out.insert("socket:[" + words[kInode] + "]");
  }
  return out;
}

bool HasOneOf(const fs::path& process, const std::set<std::string>& sockets) {
  std::error_code error;
  for (fs::directory_iterator at(process / "fd", error), end; at != end; at.increment(error)) {
    if (sockets.contains(fs::read_symlink(*at, error).string())) return true;
  }
  return false;
}

}  // namespace

bool IsInUse(const Port& port) {
  addrinfo hints{};
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  addrinfo* found = nullptr;
  const char* address = port.address.empty() ? "0.0.0.0" : port.address.c_str();
  if (getaddrinfo(address, std::to_string(port.number).c_str(), &hints, &found) != 0) return false;
  const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> owner(found, &freeaddrinfo);
  const base::Fd probe(
      socket(found->ai_family, (port.udp ? SOCK_DGRAM : SOCK_STREAM) | SOCK_CLOEXEC, 0));
  // With SO_REUSEADDR, connections in TIME_WAIT do not make a TCP port look used.
  const int reuse = port.udp ? 0 : 1;
  setsockopt(probe.get(), SOL_SOCKET, SO_REUSEADDR, &reuse, sizeof reuse);
  return bind(probe.get(), found->ai_addr, found->ai_addrlen) != 0 && errno == EADDRINUSE;
}

std::optional<std::string> ConflictAt(const Port& port, const std::string& state_dir) {
  if (!IsInUse(port)) return std::nullopt;
  const std::set<std::string> sockets = SocketsAt(port);
  if (sockets.empty()) return std::nullopt;
  std::error_code error;
  const std::string own_paths = fs::absolute(state_dir + "/", error);
  std::string user = "the kernel or another program";
  for (fs::directory_iterator at("/proc", error), end; at != end; at.increment(error)) {
    const fs::path& process = at->path();
    if (!HasOneOf(process, sockets)) continue;
    user = base::Trim(TextOf(process / "comm"));
    if (user == "swarmd" || TextOf(process / "cmdline").find(own_paths) != std::string::npos)
      return std::nullopt;
    user.append(" (process ").append(process.filename().string()).append(")");
  }
  return "port " + std::to_string(port.number) + (port.udp ? "/udp" : "/tcp") + " is in use by " +
         user;
}

}  // namespace swarm::machine_check
