#include "server.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <signal.h>
#include <sys/epoll.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <cstdio>
#include <string_view>
#include <unordered_map>

namespace {

using Clock = std::chrono::steady_clock;

int Listen(std::uint16_t port) {
  const int socket = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  const int on = 1;
  setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  sockaddr_in own{};
  own.sin_family = AF_INET;
  own.sin_port = htons(port);
  if (bind(socket, reinterpret_cast<const sockaddr*>(&own), sizeof own) != 0 ||
      listen(socket, SOMAXCONN) != 0) {
    std::perror("cannot listen");
    close(socket);
    return -1;
  }
  return socket;
}

class Server {
 public:
  Server(int listener, std::string name)
      : listener_(listener), name_(std::move(name)), poll_(epoll_create1(EPOLL_CLOEXEC)) {
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGINT);
    sigprocmask(SIG_BLOCK, &signals, nullptr);
    signal_fd_ = signalfd(-1, &signals, SFD_CLOEXEC);
    Watch(signal_fd_);
    Watch(listener_);
  }
  ~Server() {
    for (const auto& [socket, unused] : clients_) close(socket);
    for (const int handle : {listener_, signal_fd_, poll_}) close(handle);
  }
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  void Run() {
    while (!stopping_ || (!clients_.empty() && Clock::now() < stop_deadline_)) {
      std::array<epoll_event, 256> events{};
      const int count = epoll_wait(poll_, events.data(), events.size(), stopping_ ? 100 : -1);
      for (int i = 0; i < count; ++i) {
        const int handle = events[static_cast<std::size_t>(i)].data.fd;
        if (handle == signal_fd_) {
          // Begin to stop, but still accept the clients that have already connected.
          stopping_ = true;
          stop_deadline_ = Clock::now() + std::chrono::seconds(5);
          epoll_ctl(poll_, EPOLL_CTL_DEL, signal_fd_, nullptr);
          Accept();
        } else if (handle == listener_) {
          Accept();
        } else {
          Answer(handle);
        }
      }
    }
  }

 private:
  struct Client {
    std::string address;
    std::string input;
  };

  void Watch(int handle) {
    epoll_event event{.events = EPOLLIN, .data = {.fd = handle}};
    epoll_ctl(poll_, EPOLL_CTL_ADD, handle, &event);
  }

  void Accept() {
    for (;;) {
      sockaddr_in from{};
      socklen_t length = sizeof from;
      const int client = accept4(listener_, reinterpret_cast<sockaddr*>(&from), &length,
                                 SOCK_CLOEXEC | SOCK_NONBLOCK);
      if (client < 0) return;
      std::array<char, INET_ADDRSTRLEN> text{};
      inet_ntop(AF_INET, &from.sin_addr, text.data(), text.size());
      clients_[client] = {.address = text.data(), .input = {}};
      Watch(client);
    }
  }

  void Answer(int socket) {
    Client& client = clients_.at(socket);
    std::array<char, 4096> buffer{};
    const ssize_t size = recv(socket, buffer.data(), buffer.size(), 0);
    if (size <= 0) return CloseConnection(socket);
    client.input.append(buffer.data(), static_cast<std::size_t>(size));
    for (std::size_t end = 0; (end = client.input.find("\r\n\r\n")) != std::string::npos;) {
      const bool last = stopping_ || client.input.substr(0, end).contains("Connection: close");
      client.input.erase(0, end + 4);
      const std::string body = name_ + " " + client.address;
      const std::string answer =
          "HTTP/1.1 200 OK\r\nContent-Length: " + std::to_string(body.size()) +
          (last ? "\r\nConnection: close" : "") + "\r\n\r\n" + body;
      if (send(socket, answer.data(), answer.size(), MSG_NOSIGNAL) < 0 || last)
        return CloseConnection(socket);
    }
    if (client.input.size() > 65536) CloseConnection(socket);
  }

  void CloseConnection(int socket) {
    clients_.erase(socket);
    close(socket);
  }

  const int listener_;
  const std::string name_;
  const int poll_;
  int signal_fd_ = -1;
  bool stopping_ = false;
  Clock::time_point stop_deadline_;
  std::unordered_map<int, Client> clients_;
};

}  // namespace

int Serve(std::uint16_t port, const std::string& name) {
  const int listener = Listen(port);
  if (listener < 0) return 1;
  Server(listener, name).Run();
  return 0;
}
