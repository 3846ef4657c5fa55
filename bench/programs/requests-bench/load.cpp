#include "load.h"

#include <netdb.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <unordered_map>

namespace {

using Clock = std::chrono::steady_clock;

constexpr const char* kRequest = "GET / HTTP/1.1\r\nHost: bench\r\n\r\n";
constexpr const char* kLastRequest = "GET / HTTP/1.1\r\nHost: bench\r\nConnection: close\r\n\r\n";

volatile std::sig_atomic_t terminated = 0;

struct Connection {
  int requests_left = 0;
  bool awaits_answer = false;
  // True if the last answer has arrived, and the connection waits for the server to close it.
  bool answered = false;
  Clock::time_point begun;
  std::string input;
};

struct Reply {
  std::string body;
  bool last = false;    // the server closes the connection
  std::string problem;  // set for a status other than 200
};

// Removes one reply from `input`. Returns false if the reply is not complete yet.
bool TakeReply(std::string& input, Reply& reply) {
  const std::size_t end = input.find("\r\n\r\n");
  if (end == std::string::npos) return false;
  if (input.compare(0, 12, "HTTP/1.1 200") != 0) {
    reply.problem = "status " + input.substr(9, 3);
    return true;
  }
  std::string head = input.substr(0, end);
  std::ranges::transform(head, head.begin(), [](unsigned char c) { return std::tolower(c); });
  std::size_t length = 0;
  const std::size_t field = head.find("content-length: ");
  if (field != std::string::npos)
    std::from_chars(head.data() + field + 16, head.data() + head.size(), length);
  if (input.size() < end + 4 + length) return false;
  reply.body = input.substr(end + 4, length);
  reply.last = head.contains("\r\nconnection: close");
  input.erase(0, end + 4 + length);
  return true;
}

class Load {
 public:
  explicit Load(const LoadOptions& options)
      : options_(options), poll_(epoll_create1(EPOLL_CLOEXEC)), begin_(Clock::now()) {}
  ~Load() {
    for (const auto& [socket, unused] : connections_) close(socket);
    close(poll_);
  }
  Load(const Load&) = delete;
  Load& operator=(const Load&) = delete;

  LoadResult Run() {
    auto end = begin_ + options_.duration;
    auto next_check = begin_;
    while (Clock::now() < end || in_flight_ > 0) {
      const auto now = Clock::now();
      if (terminated != 0) end = std::min(end, now);
      if (now < end) SendDue(now);
      if (now >= next_check) {
        CloseTimedOut(now);
        next_check = now + std::chrono::milliseconds(100);
      }
      std::array<epoll_event, 256> events{};
      const int count = epoll_wait(poll_, events.data(), events.size(), 1);
      for (int i = 0; i < count; ++i) {
        const int socket = events[static_cast<std::size_t>(i)].data.fd;
        if (connections_.contains(socket)) Receive(socket);
      }
    }
    result_.duration = end - begin_;
    return std::move(result_);
  }

 private:
  void SendDue(Clock::time_point now) {
    const std::chrono::duration<double> elapsed = now - begin_;
    const auto due = static_cast<std::uint64_t>(elapsed.count() * options_.rate);
    while (sent_ < due && in_flight_ < options_.max_in_flight) {
      // A request counts as late if it is more than 50 ms behind schedule.
      if (due - sent_ > static_cast<std::uint64_t>(options_.rate) / 20) ++result_.late;
      ++sent_;
      Send();
    }
  }

  void Send() {
    int socket = -1;
    if (!idle_.empty()) {
      socket = idle_.back();
      idle_.pop_back();
    } else {
      socket = Connect();
      if (socket < 0) return;
    }
    Connection& connection = connections_.at(socket);
    connection.begun = Clock::now();
    connection.awaits_answer = true;
    ++in_flight_;
    // On a new connection, the request is sent once the socket is writable.
    if (connection.requests_left < options_.per_connection) WriteRequest(socket, connection);
  }

  int Connect() {
    const auto targets = options_.lookup.empty() ? options_.targets : Resolve(options_.lookup);
    if (targets.empty()) {
      CountFailure("the name has no address");
      return -1;
    }
    const int socket = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    const sockaddr_in& to = targets[connected_++ % targets.size()];
    if (socket < 0 || (connect(socket, reinterpret_cast<const sockaddr*>(&to), sizeof to) != 0 &&
                       errno != EINPROGRESS)) {
      CountFailure(std::strerror(errno));
      if (socket >= 0) close(socket);
      return -1;
    }
    const int on = 1;
    setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    connections_[socket].requests_left = options_.per_connection;
    epoll_event event{.events = EPOLLOUT, .data = {.fd = socket}};
    epoll_ctl(poll_, EPOLL_CTL_ADD, socket, &event);
    return socket;
  }

  void WriteRequest(int socket, Connection& connection) {
    const char* text = connection.requests_left == 1 ? kLastRequest : kRequest;
    --connection.requests_left;
    const auto size = static_cast<ssize_t>(std::strlen(text));
    if (send(socket, text, std::strlen(text), MSG_NOSIGNAL) != size)
      CloseConnection(socket, std::strerror(errno));
  }

  void Receive(int socket) {
    Connection& connection = connections_.at(socket);
    if (connection.requests_left == options_.per_connection) {
      int error = 0;
      socklen_t length = sizeof error;
      getsockopt(socket, SOL_SOCKET, SO_ERROR, &error, &length);
      if (error != 0) return CloseConnection(socket, std::strerror(error));
      epoll_event event{.events = EPOLLIN, .data = {.fd = socket}};
      epoll_ctl(poll_, EPOLL_CTL_MOD, socket, &event);
      return WriteRequest(socket, connection);
    }
    std::array<char, 4096> buffer{};
    const ssize_t size = recv(socket, buffer.data(), buffer.size(), 0);
    if (size < 0 && errno == EAGAIN) return;
    if (size < 0) return CloseConnection(socket, std::strerror(errno));
    if (size == 0) return CloseConnection(socket, "closed without an answer");
    connection.input.append(buffer.data(), static_cast<std::size_t>(size));
    Reply reply;
    if (!TakeReply(connection.input, reply)) return;
    if (!reply.problem.empty()) return CloseConnection(socket, reply.problem);
    OnAnswer(socket, connection, reply);
  }

  void OnAnswer(int socket, Connection& connection, const Reply& reply) {
    const auto took = Clock::now() - connection.begun;
    result_.microseconds.push_back(static_cast<std::uint32_t>(
        std::chrono::duration_cast<std::chrono::microseconds>(took).count()));
    ++result_.answered;
    // Our server answers "NAME ADDRESS", but other servers may answer anything.
    const std::string& body = reply.body;
    const std::size_t space = body.find(' ');
    ++result_.servers[body.substr(0, std::min<std::size_t>(space, 40))];
    if (space != std::string::npos && body.size() < 100) ++result_.clients[body.substr(space + 1)];
    connection.awaits_answer = false;
    --in_flight_;
    // The server closes first, so that none of our ports stays in TIME_WAIT.
    connection.answered = reply.last || connection.requests_left == 0;
    if (!connection.answered) idle_.push_back(socket);
  }

  // Closes the connection. That counts as a failure only if a request was waiting for its answer.
  void CloseConnection(int socket, const std::string& reason) {
    const auto found = connections_.find(socket);
    if (found->second.awaits_answer) {
      --in_flight_;
      const bool connected = found->second.requests_left < options_.per_connection;
      CountFailure(reason + (connected ? ", on an open connection" : ", while connecting"));
    } else if (!found->second.answered) {
      std::erase(idle_, socket);
    }
    connections_.erase(found);
    close(socket);
  }

  void CloseTimedOut(Clock::time_point now) {
    std::vector<int> late;
    for (const auto& [socket, connection] : connections_) {
      if (connection.awaits_answer && now - connection.begun > options_.answer_timeout)
        late.push_back(socket);
    }
    for (const int socket : late) CloseConnection(socket, "no answer in time");
  }

  void CountFailure(const std::string& reason) {
    const std::uint64_t count = ++result_.failures[reason];
    const std::chrono::duration<double> elapsed = Clock::now() - begin_;
    if (count <= 10) std::fprintf(stderr, "%.3f s: %s\n", elapsed.count(), reason.c_str());
  }

  const LoadOptions options_;
  const int poll_;
  const Clock::time_point begin_;
  std::unordered_map<int, Connection> connections_;
  std::vector<int> idle_;
  std::size_t in_flight_ = 0;
  std::uint64_t sent_ = 0;
  std::uint64_t connected_ = 0;
  LoadResult result_;
};

}  // namespace

std::vector<sockaddr_in> Resolve(const std::string& target) {
  const std::size_t colon = target.rfind(':');
  addrinfo hints{};
  hints.ai_family = AF_INET;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (colon == std::string::npos ||
      getaddrinfo(target.substr(0, colon).c_str(), target.substr(colon + 1).c_str(), &hints,
                  &found) != 0) {
    return {};
  }
  std::vector<sockaddr_in> addresses;
  for (const addrinfo* one = found; one != nullptr; one = one->ai_next) {
    std::memcpy(&addresses.emplace_back(), one->ai_addr, sizeof(sockaddr_in));
  }
  freeaddrinfo(found);
  return addresses;
}

LoadResult SendLoad(const LoadOptions& options) {
  std::signal(SIGTERM, [](int) { terminated = 1; });
  return Load(options).Run();
}
