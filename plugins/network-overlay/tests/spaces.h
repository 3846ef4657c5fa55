// Programs in network namespaces: servers that say who they are and who asked, and clients.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <thread>

#include "endpoint.h"

namespace swarm::network_overlay::test {

// Runs `fn` on a thread in the namespace, and waits for it.
void In(const std::string& space, const std::function<void()>& fn);

// What a client was told, or why it was told nothing.
struct Answer {
  int error = 0;       // errno; ETIMEDOUT after two seconds
  std::string server;  // its name
  std::string client;  // the address that the server saw

  friend bool operator==(const Answer&, const Answer&) = default;
};

// A client's socket, in the namespace of the thread that makes it.
class Client {
 public:
  // `own`: the address to ask from; empty: the kernel's choice.
  Client(Protocol protocol, const std::string& address, std::uint16_t port,
         const std::string& own = "");
  ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  Answer Ask();

 private:
  int socket_ = -1;
  int error_ = 0;
};

// One question in a connection of its own, on a thread in the namespace.
Answer AskFrom(const std::string& space, const std::string& address, std::uint16_t port,
               Protocol protocol = Protocol::kTcp, const std::string& own = "");

// Whether an echo request is answered by the address that it was sent to.
bool Pings(const std::string& space, const std::string& address);

// Answers on TCP and UDP, for all namespaces on one thread.
class Servers {
 public:
  Servers();
  ~Servers();
  Servers(const Servers&) = delete;
  Servers& operator=(const Servers&) = delete;

  void Listen(const std::string& space, const std::string& name, std::uint16_t port);

 private:
  void Serve();
  void Accept(int listener);
  void Reply(int socket);

  struct Socket {
    std::string name;
    bool listens = false;
  };
  std::mutex mutex_;
  std::map<int, Socket> sockets_;
  int poll_ = -1;
  std::atomic<bool> ending_ = false;
  std::thread thread_;
};

}  // namespace swarm::network_overlay::test
