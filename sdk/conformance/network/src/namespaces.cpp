#include "conformance/namespaces.h"

#include <arpa/inet.h>
#include <arpa/nameser.h>
#include <fcntl.h>
#include <net/if.h>
#include <netinet/in.h>
#include <poll.h>
#include <resolv.h>
#include <sched.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <memory>
#include <thread>

namespace swarm::conformance {
namespace {

// How long PassWord and Talk wait for data or for a connection.
constexpr std::chrono::seconds kWordBound{10};

bool EnterNewNamespace() {
  if (unshare(CLONE_NEWNET) != 0) return false;
  const Socket any(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  ifreq request{};
  std::memcpy(request.ifr_name, "lo", 3);
  request.ifr_flags = IFF_UP;
  return ioctl(any.get(), SIOCSIFFLAGS, &request) == 0;
}

bool Ready(const Socket& socket, short events, std::chrono::milliseconds patience) {
  pollfd descriptor{socket.get(), events, 0};
  return poll(&descriptor, 1, static_cast<int>(patience.count())) == 1;
}

sockaddr_in AddressOf(const std::string& address, int port) {
  sockaddr_in out{};
  out.sin_family = AF_INET;
  out.sin_port = htons(static_cast<std::uint16_t>(port));
  inet_pton(AF_INET, address.c_str(), &out.sin_addr);
  return out;
}

}  // namespace

Socket::~Socket() {
  if (fd_ >= 0) close(fd_);
}

NetworkNamespace::NetworkNamespace() {
  int told[2];
  if (pipe2(told, O_CLOEXEC) != 0) return;
  const Socket read_end(told[0]);
  Socket write_end(told[1]);
  const pid_t parent = getpid();
  holder_ = fork();
  if (holder_ == 0) {
    // The holder must not outlive a test that crashes.
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != parent || !EnterNewNamespace() || write(told[1], "!", 1) != 1) _exit(1);
    for (;;) pause();
  }
  write_end = Socket();
  char byte = 0;
  if (holder_ > 0 && read(read_end.get(), &byte, 1) != 1) End();
}

void NetworkNamespace::End() {
  if (holder_ <= 0) return;
  kill(holder_, SIGKILL);
  waitpid(std::exchange(holder_, 0), nullptr, 0);
}

void NetworkNamespace::Run(const std::function<void()>& fn) const {
  std::thread([&] {
    const Socket own(open(path().c_str(), O_RDONLY | O_CLOEXEC));
    if (own && setns(own.get(), CLONE_NEWNET) == 0) fn();
  }).join();
}

std::vector<std::string> NetworkNamespace::Interfaces() const {
  std::vector<std::string> out;
  Run([&out] {
    const std::unique_ptr<struct if_nameindex, void (*)(struct if_nameindex*)> all(
        if_nameindex(), &if_freenameindex);
    for (const struct if_nameindex* one = all.get(); one && one->if_index != 0; ++one) {
      if (std::string(one->if_name) != "lo") out.emplace_back(one->if_name);
    }
  });
  return out;
}

Socket NetworkNamespace::Listen(int port) const {
  Socket out;
  Run([&] { out = Socket(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)); });
  const int on = 1;
  const sockaddr_in any = AddressOf("0.0.0.0", port);
  setsockopt(out.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  const bool listens = bind(out.get(), reinterpret_cast<const sockaddr*>(&any), sizeof any) == 0 &&
                       listen(out.get(), 16) == 0;
  return listens ? std::move(out) : Socket();
}

Socket NetworkNamespace::Dial(const std::string& address, int port, Patience patience) const {
  Socket out;
  Run([&] { out = Socket(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)); });
  const sockaddr_in to = AddressOf(address, port);
  if (connect(out.get(), reinterpret_cast<const sockaddr*>(&to), sizeof to) != 0 &&
      errno != EINPROGRESS) {
    return Socket();
  }
  int error = ETIMEDOUT;
  socklen_t size = sizeof error;
  if (Ready(out, POLLOUT, patience)) getsockopt(out.get(), SOL_SOCKET, SO_ERROR, &error, &size);
  return error == 0 ? std::move(out) : Socket();
}

std::vector<std::string> NetworkNamespace::LookUp(const std::string& server,
                                                  const std::string& name) const {
  std::vector<std::string> out;
  Run([&] {
    struct __res_state state{};
    if (res_ninit(&state) != 0) return;
    state.nscount = 1;
    state.nsaddr_list[0] = AddressOf(server, 53);
    state.retrans = state.retry = 1;
    unsigned char answer[4096];
    const int size = res_nquery(&state, name.c_str(), ns_c_in, ns_t_a, answer, sizeof answer);
    ns_msg message{};
    if (size > 0 && ns_initparse(answer, size, &message) == 0) {
      for (int i = 0; i < ns_msg_count(message, ns_s_an); ++i) {
        ns_rr record{};
        if (ns_parserr(&message, ns_s_an, i, &record) != 0) break;
        char text[INET_ADDRSTRLEN];
        if (ns_rr_type(record) != ns_t_a || ns_rr_rdlen(record) != 4) continue;
        out.emplace_back(inet_ntop(AF_INET, ns_rr_rdata(record), text, sizeof text));
      }
    }
    res_nclose(&state);
  });
  return out;
}

bool PassWord(const Socket& from, const Socket& to) {
  char word[4] = {};
  return send(from.get(), "word", 4, MSG_NOSIGNAL) == 4 && Ready(to, POLLIN, kWordBound) &&
         recv(to.get(), word, 4, 0) == 4 && std::memcmp(word, "word", 4) == 0;
}

bool Talk(const Socket& client, const Socket& listener, Socket* accepted) {
  if (!client || !listener || !Ready(listener, POLLIN, kWordBound)) return false;
  Socket server(accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC));
  const bool good = server && PassWord(client, server) && PassWord(server, client);
  if (accepted) *accepted = std::move(server);
  return good;
}

OwnMachine::OwnMachine() : entered_(EnterNewNamespace()) {
  if (!entered_ || !outside_.ok()) return;
  const std::string holder = std::to_string(outside_.holder());
  const std::string inside = "nsenter --net=" + outside_.path() + " ip ";
  const std::string script = "ip link add outside type veth peer name eth0 netns " + holder +
                             " && ip address add " + std::string(kAddress) +
                             "/24 dev outside && ip link set outside up && " + inside +
                             "address add 198.18.0.2/24 dev eth0 && " + inside + "link set eth0 up";
  ok_ = std::system(script.c_str()) == 0;
}

}  // namespace swarm::conformance
