// Network namespaces for tests, and connections between them. Linux, as root.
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

// A network namespace that a process holds, as that of a task.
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
  // Ends the process, and the namespace with it.
  void End();

  // Runs `fn` on a thread inside.
  void Run(const std::function<void()>& fn) const;
  // Names, without the loopback's.
  std::vector<std::string> Interfaces() const;
  // TCP, at all of its addresses.
  Socket Listen(int port) const;
  // Empty if nobody answers in time.
  Socket Dial(const std::string& address, int port, Patience patience) const;
  // IPv4 addresses of a name, as the server says.
  std::vector<std::string> LookUp(const std::string& server, const std::string& name) const;

 private:
  pid_t holder_ = 0;
};

// Accepts the connection that has been made, and passes a word through it.
bool Talk(const Socket& client, const Socket& listener, Socket* accepted = nullptr);
bool PassWord(const Socket& from, const Socket& to);

// Puts this thread, and those that it will start, into a new network namespace: so the machine that
// a test changes is its own. An outside client can reach it at `address`.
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
