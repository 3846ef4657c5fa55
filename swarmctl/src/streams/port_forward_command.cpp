#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/host_port.h"
#include "cli/registration.h"
#include "streams/port_listener.h"
#include "streams/task_call.h"
#include "streams/task_choice.h"
#include "swarmd/v1/task_streams.calls.h"

namespace swarm::ctl {

Result<PortListener> ListenFor(const std::string& host, const std::string& mapping) {
  const auto colon = mapping.find(':');
  const bool both = colon != std::string::npos;
  const std::string local = colon == 0 ? "0" : mapping.substr(0, colon);
  const auto task_port = base::HostPort{"", both ? mapping.substr(colon + 1) : local}.port_number();
  if (!base::HostPort{"", local}.port_number() || task_port.value_or(0) == 0) {
    return Status(Code::kInvalidArgument,
                  "invalid port \"" + mapping +
                      "\": write 80, or 8080:80 to forward local port 8080 to the task's port 80");
  }
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  addrinfo* found = nullptr;
  if (getaddrinfo(host.c_str(), local.c_str(), &hints, &found) != 0) {
    return Status(Code::kInvalidArgument, "--address " + host + " is not an IP address");
  }
  const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> owner(found, freeaddrinfo);
  base::Fd listener(socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  const int on = 1;
  sockaddr_in6 bound{};  // the port is at the same offset for IPv4
  socklen_t size = sizeof bound;
  if (!listener || setsockopt(listener.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
      bind(listener.get(), found->ai_addr, found->ai_addrlen) != 0 ||
      listen(listener.get(), SOMAXCONN) != 0 ||
      getsockname(listener.get(), reinterpret_cast<sockaddr*>(&bound), &size) != 0) {
    const Status why = SystemError("cannot listen on " + base::HostPort{host, local}.ToString());
    return Status(why.code(), why.message() + "\nhint: write 0:" + std::to_string(*task_port) +
                                  " to use any free port");
  }
  const base::HostPort address{host, std::to_string(ntohs(bound.sin6_port))};
  return PortListener{std::move(listener), address.ToString(), *task_port};
}

namespace {

// Each connection takes two threads here, and a stream on the node. Connections beyond this limit
// wait to be accepted.
constexpr std::size_t kMaxForwardedConnections = 128;

// One accepted connection, served by its own threads. The destructor aborts the connection.
class ForwardedConnection {
 public:
  // `ended` is an eventfd that is signalled when the connection ends.
  ForwardedConnection(base::Fd socket, std::unique_ptr<TaskCall> call, int ended)
      : socket_(std::move(socket)), call_(std::move(call)), thread_([this, ended] {
          Run();
          over_ = true;
          eventfd_write(ended, 1);
        }) {}
  ~ForwardedConnection() {
    if (!over_) {
      call_->Cancel();
      shutdown(socket_.get(), SHUT_RDWR);
    }
    thread_.join();
  }

  bool over() const { return over_; }
  // Valid once over() is true. The status is also OK if the local program broke the connection.
  const Status& outcome() const { return outcome_; }

 private:
  void Run() {
    std::atomic<bool> failed_locally = false;
    const auto send = [&] {
      Status status = call_->SendFrom(socket_.get());
      if (!status.ok()) failed_locally = true;
      return status;
    };
    const Status status = call_->Exchange(send, [&](const StreamResponse& response) {
      if (!base::WriteAll(socket_.get(), response.data())) {
        failed_locally = true;
        return SystemError("cannot write to the connection");
      }
      if (response.end_of_output()) shutdown(socket_.get(), SHUT_WR);
      return Status::Ok();
    });
    if (status.ok()) return;
    if (!failed_locally) outcome_ = status;
    // A reset tells the local program that what it has received is not complete.
    const linger reset{1, 0};
    setsockopt(socket_.get(), SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
  }

  const base::Fd socket_;
  const std::unique_ptr<TaskCall> call_;
  Status outcome_;
  std::atomic<bool> over_ = false;
  std::thread thread_;
};

class PortForwarder {
 public:
  PortForwarder(Invocation& run, std::string task_id, std::vector<PortListener> listeners)
      : run_(run), task_id_(std::move(task_id)), listeners_(std::move(listeners)) {}

  // Accepts and forwards connections until an error or the timeout ends the command.
  Status Run() {
    if (!ended_) return SystemError("cannot wait for connections");
    for (;;) {
      std::vector<pollfd> waits = {{ended_.get(), POLLIN, 0}};
      if (connections_.size() < kMaxForwardedConnections) {
        for (const PortListener& one : listeners_) waits.push_back({one.socket.get(), POLLIN, 0});
      }
      const Duration hour = std::chrono::hours(1);
      const Duration left = std::min(run_.client.TimeLeft().value_or(hour), hour);
      if (left == Duration::zero()) return {Code::kDeadlineExceeded, "timed out"};
      poll(waits.data(), waits.size(),
           static_cast<int>(std::chrono::ceil<std::chrono::milliseconds>(left).count()));
      if (waits[0].revents != 0) SWARM_RETURN_IF_ERROR(ReapEndedConnections());
      for (std::size_t i = 1; i < waits.size(); ++i) {
        if (waits[i].revents != 0) SWARM_RETURN_IF_ERROR(Accept(listeners_[i - 1]));
      }
    }
  }

 private:
  Status Accept(const PortListener& listener) {
    base::Fd socket(accept4(listener.socket.get(), nullptr, nullptr, SOCK_CLOEXEC));
    if (!socket) {
      const bool is_temporary = errno == EAGAIN || errno == EINTR || errno == ECONNABORTED;
      return is_temporary ? Status::Ok()
                          : SystemError("cannot accept a connection on " + listener.address);
    }
    const int on = 1;
    setsockopt(socket.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    StreamRequest first;
    first.set_task_id(task_id_);
    first.mutable_forward()->set_port(listener.task_port);
    SWARM_ASSIGN_OR_RETURN(auto call, TaskCall::Open(run_.client, swarmd::v1::TaskStreams::kForward,
                                                     std::move(first)));
    connections_.emplace_back(std::move(socket), std::move(call), ended_.get());
    return Status::Ok();
  }

  // Drops the connections that have ended. Returns an error if the next connection would fail too.
  Status ReapEndedConnections() {
    eventfd_t count = 0;
    eventfd_read(ended_.get(), &count);
    for (auto next = connections_.begin(); next != connections_.end();) {
      if (!next->over()) {
        ++next;
        continue;
      }
      Status outcome = next->outcome();
      next = connections_.erase(next);
      if (outcome.ok()) continue;
      if (outcome.code() != Code::kAborted && outcome.code() != Code::kResourceExhausted) {
        return outcome;
      }
      run_.Warn("a connection has failed: " +
                outcome.message().substr(0, outcome.message().find('\n')));
      run_.Flush();
    }
    return Status::Ok();
  }

  Invocation& run_;
  const std::string task_id_;
  const std::vector<PortListener> listeners_;
  const base::Fd ended_{eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
  std::list<ForwardedConnection> connections_;
};

// Checks the user's rights up front, because Forward is called only once a connection arrives.
// StatPath needs the same rights, and changes nothing. Its other errors say nothing about ports.
Status CheckMayEnter(Client& client, const pb::Task& task) {
  StreamRequest first;
  first.set_task_id(task.id());
  first.mutable_stat_path()->set_path("/");
  SWARM_ASSIGN_OR_RETURN(const auto call, TaskCall::Open(client, swarmd::v1::TaskStreams::kStatPath,
                                                         std::move(first)));
  const Status answer = call->Next().status();
  call->Cancel();
  return answer.code() == Code::kPermissionDenied ? answer : Status::Ok();
}

Status RunPortForward(Invocation& run) {
  if (run.arguments.size() < 2) return run.Misused("name a task or a service, and a port");
  const std::string host = run.flags.Given("address") ? run.flags.String("address") : "127.0.0.1";
  std::vector<PortListener> listeners;
  listeners.reserve(run.arguments.size() - 1);
  for (std::size_t i = 1; i < run.arguments.size(); ++i) {
    SWARM_ASSIGN_OR_RETURN(PortListener listener, ListenFor(host, run.arguments[i]));
    listeners.push_back(std::move(listener));
  }
  SWARM_ASSIGN_OR_RETURN(const pb::Task task, FindTaskToEnter(run, run.arguments[0]));
  const std::string name = run.client.TaskName(task.id());
  SWARM_RETURN_IF_ERROR(CheckMayEnter(run.client, task).WithContext("cannot forward to " + name));
  for (const PortListener& listener : listeners) {
    run.out += "Forwarding " + listener.address + " to port " + std::to_string(listener.task_port) +
               " of " + name + "\n";
  }
  run.Flush();
  return PortForwarder(run, task.id(), std::move(listeners)).Run();
}

Command PortForwardCommand() {
  Command command{"port-forward",
                  {},
                  "<task|service> <[local-port:]port>...",
                  "Forward local TCP ports to a task",
                  {{"address", 0, FlagKind::kString, "127.0.0.1",
                    "Listen on this IP address; anyone who can reach it can reach the task"}},
                  {},
                  RunPortForward,
                  Completes::kServices};
  command.about =
      "Connections go to the task's own 127.0.0.1, so the port need not be published. Local port "
      "0\n"
      "picks a free port and prints it. The command runs until Ctrl-C, or until a connection "
      "fails\n"
      "because the task or its node is gone.";
  return command;
}

const RegisteredCommand kPortForwardCommand(PortForwardCommand);

}  // namespace
}  // namespace swarm::ctl
