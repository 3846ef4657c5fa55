// Network namespaces for tests, and connections between them. They need Linux and root.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <functional>
#include <string>
#include <utility>
#include <vector>

namespace swarm::conformance {

class Socket {
 public:
  explicit Socket(int fd = -1) : fd_(fd) {}
  Socket(Socket&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  Socket& operator=(Socket&& other) noexcept {
    std::swap(fd_, other.fd_);
    return *this;
  }
  ~Socket();
  explicit operator bool() const { return fd_ >= 0; }
  int get() const { return fd_; }

 private:
  int fd_;
};

// A network namespace that is kept alive by a process, like the namespace of a task.
class NetworkNamespace {
 public:
  using Patience = std::chrono::milliseconds;

  NetworkNamespace();
  ~NetworkNamespace() { End(); }
  NetworkNamespace(const NetworkNamespace&) = delete;
  NetworkNamespace& operator=(const NetworkNamespace&) = delete;

  bool ok() const { return holder_ > 0; }
  pid_t holder() const { return holder_; }
  std::string path() const { return "/proc/" + std::to_string(holder_) + "/ns/net"; }
  // Kills the process, which destroys the namespace.
  void End();

  // Runs `fn` on a thread inside the namespace.
  void Run(const std::function<void()>& fn) const;
  // Returns the names of all interfaces but loopback.
  std::vector<std::string> Interfaces() const;
  // Listens on a TCP port, on all addresses of the namespace.
  Socket Listen(int port) const;
  // Connects over TCP. Returns an empty socket if that does not succeed within `patience`.
  Socket Dial(const std::string& address, int port, Patience patience) const;
  // Asks the DNS server for the name's IPv4 addresses.
  std::vector<std::string> LookUp(const std::string& server, const std::string& name) const;

 private:
  pid_t holder_ = 0;
};

// Accepts the client's pending connection, and returns whether a few bytes can be sent through it
// in both directions.
bool Talk(const Socket& client, const Socket& listener, Socket* accepted = nullptr);
// Returns whether a few bytes that are written to `from` arrive at `to`.
bool PassWord(const Socket& from, const Socket& to);

// Moves this thread, and the threads that it starts later, into a new network namespace, so that a
// test does not change the real machine's network. A client in outside() can reach the new
// namespace at kAddress.
class OwnMachine {
 public:
  static constexpr const char* kAddress = "198.18.0.1";

  OwnMachine();
  bool ok() const { return ok_; }
  const NetworkNamespace& outside() const { return outside_; }

 private:
  const bool entered_;
  NetworkNamespace outside_;
  bool ok_ = false;
};

}  // namespace swarm::conformance
