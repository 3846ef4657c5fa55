#include "network_gate.h"

#include <fcntl.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstring>

namespace swarm::executor_process {
namespace {

bool RaiseLoopback() {
  const Descriptor any(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  ifreq request{};
  std::memcpy(request.ifr_name, "lo", 3);
  request.ifr_flags = IFF_UP;
  return any && ioctl(any.get(), SIOCSIFFLAGS, &request) == 0;
}

}  // namespace

std::string NetworkGate::Close() {
  if (unshare(CLONE_NEWNET) != 0 || !RaiseLoopback()) {
    return WithErrno("cannot have a network of its own");
  }
  // As in a container: any user may listen on any port, and ping. Older kernels lack the first.
  WriteFile("/proc/sys/net/ipv4/ip_unprivileged_port_start", "0");
  WriteFile("/proc/sys/net/ipv4/ping_group_range", "0 2147483647");
  // Left by an earlier start that got no further.
  unlink(path_.c_str());
  if (mkfifo(path_.c_str(), 0600) != 0) return WithErrno("cannot make " + path_);
  // Also for writing: so it stays open when a writer has gone.
  pipe_.Reset(open(path_.c_str(), O_RDWR | O_NONBLOCK | O_CLOEXEC));
  return pipe_ ? "" : WithErrno("cannot open " + path_);
}

std::string NetworkGate::Await(int children, pid_t command) {
  while (true) {
    pollfd descriptors[] = {{pipe_.get(), POLLIN, 0}, {children, POLLIN, 0}};
    poll(descriptors, 2, -1);
    char byte = 0;
    if (read(pipe_.get(), &byte, 1) == 1) return {};
    signalfd_siginfo info{};
    while (read(children, &info, sizeof info) > 0) {
    }
    siginfo_t ended{};
    if (waitid(P_PID, static_cast<id_t>(command), &ended, WEXITED | WNOHANG | WNOWAIT) == 0 &&
        ended.si_pid == command) {
      return "it was stopped before it was connected to its networks";
    }
  }
}

void NetworkGate::Remove() {
  pipe_.Reset();
  unlink(path_.c_str());
}

}  // namespace swarm::executor_process
