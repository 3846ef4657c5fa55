#include "web/page_tunnel.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <atomic>
#include <list>
#include <thread>
#include <utility>

#include "access/local_socket.h"
#include "base/host_port.h"
#include "cli/errors.h"
#include "output/words.h"

namespace swarm::ctl {
namespace {

// HTTP needs no half-closed connections, so the end of one direction ends both.
void CopyUntilClosed(int from, int to) {
  std::array<char, 16384> buffer{};
  for (;;) {
    const ssize_t size = recv(from, buffer.data(), buffer.size(), 0);
    if (size <= 0) break;
    if (send(to, buffer.data(), static_cast<std::size_t>(size), MSG_NOSIGNAL) != size) break;
  }
  shutdown(to, SHUT_RDWR);
}

// One connection of the browser, with a thread for each direction. The destructor aborts it.
class PageConnection {
 public:
  PageConnection(base::Fd browser, base::Fd manager)
      : browser_(std::move(browser)),
        manager_(std::move(manager)),
        requests_([this] { CopyUntilClosed(browser_.get(), manager_.get()); }),
        responses_([this] {
          CopyUntilClosed(manager_.get(), browser_.get());
          over_ = true;
        }) {}
  ~PageConnection() {
    shutdown(browser_.get(), SHUT_RDWR);
    shutdown(manager_.get(), SHUT_RDWR);
  }

  bool over() const { return over_; }

 private:
  const base::Fd browser_;
  const base::Fd manager_;
  std::atomic<bool> over_ = false;
  std::jthread requests_;
  std::jthread responses_;
};

// Probes the tunnel with a request, because ssh accepts a local connection before it knows whether
// sshd allows the forwarding.
bool AnswersHttp(const base::Fd& socket) {
  constexpr std::string_view kRequest = "HEAD / HTTP/1.1\r\nHost: localhost\r\n\r\n";
  constexpr int kProbeTimeoutMilliseconds = 30'000;
  pollfd readable{socket.get(), POLLIN, 0};
  char first = 0;
  return send(socket.get(), kRequest.data(), kRequest.size(), MSG_NOSIGNAL) > 0 &&
         poll(&readable, 1, kProbeTimeoutMilliseconds) == 1 &&
         recv(socket.get(), &first, 1, 0) == 1;
}

}  // namespace

Result<std::string> PageTunnel::Open(bool with_tls) {
  SWARM_ASSIGN_OR_RETURN(const base::Fd probe, Connect());
  if (!with_tls && !AnswersHttp(probe)) {
    return Bad("ssh cannot reach the web view at " + page_.target + " on " + page_.destination +
               "\nhint: check AllowTcpForwarding and PermitOpen in that machine's sshd_config");
  }
  const std::string port = base::HostPort::Split(page_.target).port;
  Result<PortListener> listener = ListenFor("127.0.0.1", port);
  if (!listener.ok()) listener = ListenFor("127.0.0.1", "0:" + port);
  SWARM_ASSIGN_OR_RETURN(listener_, std::move(listener));
  return listener_.address;
}

Result<base::Fd> PageTunnel::Connect() {
  if (!ssh_ || ssh_->HasEnded()) {
    const SshOptions options{.timed_out = [this] { return run_.client.TimeLeft() == Duration(0); }};
    SWARM_ASSIGN_OR_RETURN(ssh_, SshTunnel::Open(page_, options, run_.environment));
  }
  base::Fd socket = ConnectToSocket(ssh_->path());
  if (!socket || fcntl(socket.get(), F_SETFL, 0) != 0)
    return Bad("the ssh connection was lost\nhint: " + SshHint(page_));
  return socket;
}

Status PageTunnel::Serve() {
  constexpr int kPollMilliseconds = 500;
  constexpr std::size_t kMostConnections = 128;  // further connections wait to be accepted
  std::list<PageConnection> connections;
  while (run_.client.TimeLeft() != Duration(0)) {
    connections.remove_if([](const PageConnection& connection) { return connection.over(); });
    pollfd waiting{connections.size() < kMostConnections ? listener_.socket.get() : -1, POLLIN, 0};
    if (poll(&waiting, 1, kPollMilliseconds) != 1) continue;
    base::Fd browser(accept4(waiting.fd, nullptr, nullptr, SOCK_CLOEXEC));
    if (!browser) continue;
    Result<base::Fd> connected = Connect();
    if (!connected.ok()) {
      return Bad("the tunnel to " + page_.destination +
                 " has closed: " + Split(connected.status().message(), '\n').front() +
                 "\nhint: run `swarmctl web` again; it uses any manager that answers");
    }
    connections.emplace_back(std::move(browser), *std::move(connected));
  }
  return {Code::kDeadlineExceeded, "the tunnel was closed"};
}

}  // namespace swarm::ctl
