// swarm-switch: holds the network namespace through which the tasks of a node reach each other, so
// that the namespace survives a restart of swarmd.
//
//   swarm-switch FOLDER NAME [ipv4|ipv6] < NAMESPACE
//
// Enters the namespace, goes to the background, and holds a lock on FOLDER/lock (switch_lock.h). It
// exits when swarmd is gone and there is neither a task nor a published port, or when the folder is
// gone, or on SIGTERM. Before it exits, it removes the switch's rules from the host. The kernel
// removes the rest with the namespace.
//
// With the argument ipv4 or ipv6, it also holds the host's socket at which the kernel receives ESP
// in UDP.
#include <fcntl.h>
#include <linux/close_range.h>
#include <netinet/in.h>
#include <netinet/udp.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <string>

#include "base/fd.h"
#include "peer_learner.h"
#include "switch_lock.h"
#include "switch_names.h"
#include "switch_traces.h"
#include "tunnel_removal.h"

namespace {

using swarm::base::Fd;
using swarm::network_overlay::kIngressPortsFile;
using swarm::network_overlay::kTaskPort;
using swarm::network_overlay::LockPart;
using swarm::network_overlay::LockRange;
using swarm::network_overlay::PeerLearner;

constexpr timespec kCheckInterval{2, 0};
constexpr timespec kCheckIntervalWhileLearning{0, 200'000'000};

int Fail(const char* what) {
  perror(what);
  return 1;
}

bool Lock(int file, LockPart part, short type) {
  struct flock range = LockRange(part, type);
  return fcntl(file, F_SETLK, &range) == 0;
}

// Binds the socket that receives ESP in UDP. Returns its port, or 0 on failure. The kernel may
// choose any port, because nftables redirects the packets to it from the tunnel port.
int BindForEsp(const Fd& socket, bool ipv6) {
  // sockaddr_in has its family and its port at the same offsets, so this struct serves for both.
  sockaddr_in6 address{};
  address.sin6_family = ipv6 ? AF_INET6 : AF_INET;
  auto* any = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof address;
  const int encapsulation = UDP_ENCAP_ESPINUDP;
  const int on = 1;
  if (ipv6) setsockopt(socket.get(), IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof on);
  const bool bound =
      bind(socket.get(), any, size) == 0 && getsockname(socket.get(), any, &size) == 0 &&
      setsockopt(socket.get(), IPPROTO_UDP, UDP_ENCAP, &encapsulation, sizeof encapsulation) == 0;
  return bound ? ntohs(address.sin6_port) : 0;
}

// Tells swarmd the port, by locking the byte of the lock file that stands for it (see EspPortsAt).
bool PublishEspPort(int file, bool ipv6, int port) {
  struct flock range = LockRange(LockPart::kHolder, F_WRLCK);
  range.l_start = swarm::network_overlay::EspPortsAt(ipv6) + port;
  return fcntl(file, F_SETLK, &range) == 0;
}

void RemoveOwnTunnels() {
  const auto here = swarm::links::NetworkNamespace::At("/proc/self/ns/net");
  if (!here.ok()) return;
  if (auto links = swarm::links::Links::Of(*here); links.ok())
    static_cast<void>(swarm::network_overlay::RemoveTunnels(*links));
}

// Whether `file` is still at `path`. Another file at that path would belong to a later switch.
bool StillAt(const std::string& path, int file) {
  struct stat there{};
  struct stat own{};
  return stat(path.c_str(), &there) == 0 && fstat(file, &own) == 0 && there.st_ino == own.st_ino &&
         there.st_dev == own.st_dev;
}

bool TasksConnected() {
  FILE* links = fopen("/proc/self/net/dev", "re");
  if (!links) return true;
  bool found = false;
  char line[512];
  while (!found && fgets(line, sizeof line, links)) {
    const char* name = line + strspn(line, " ");
    found = strncmp(name, kTaskPort, strlen(kTaskPort)) == 0;
  }
  fclose(links);
  return found;
}

// Returns on SIGTERM, when the lock file is gone, or when the namespace is no longer needed. In the
// last case it keeps the owner's lock, so that no swarmd can use the folder during the cleanup.
void Hold(const std::string& path, int lock, const std::string& ports_file,
          const swarm::links::NetworkNamespace& host) {
  sigset_t end;
  sigemptyset(&end);
  sigaddset(&end, SIGTERM);
  std::optional<PeerLearner> learner;
  while (sigtimedwait(&end, nullptr, learner ? &kCheckIntervalWhileLearning : &kCheckInterval) !=
             SIGTERM &&
         StillAt(path, lock)) {
    if (!Lock(lock, LockPart::kOwner, F_WRLCK)) {
      learner.reset();
      continue;
    }
    if (!learner) learner = PeerLearner::Open(host);
    if (learner) learner->Learn();
    if (!TasksConnected() && access(ports_file.c_str(), F_OK) != 0) return;
    Lock(lock, LockPart::kOwner, F_UNLCK);
  }
}

}  // namespace

// The only symbol of the core that the links library needs. It is defined here, because linking the
// core would load some sixty shared libraries.
void swarm::CheckFailed(const char* /*condition*/, const char* /*belief*/, const char* /*file*/,
                        int /*line*/) {
  abort();
}

int main(int argc, char** argv) {
  if (argc != 3 && argc != 4) {
    fprintf(stderr,
            "usage: swarm-switch FOLDER NAME [ipv4|ipv6] < NAMESPACE (started by swarmd, not by "
            "hand)\n");
    return 2;
  }
  close_range(3, ~0U, 0);
  if (dup2(Fd(memfd_create("gossip", 0)).get(), swarm::network_overlay::kSnapshotDescriptor) < 0)
    return Fail("swarm-switch: memfd_create");
  const std::string path = std::string(argv[1]) + "/lock";
  const Fd lock(open(path.c_str(), O_RDWR | O_CLOEXEC));
  if (!lock) return Fail("swarm-switch: lock");
  const bool encrypts = argc == 4;
  const bool ipv6 = encrypts && strcmp(argv[3], "ipv6") == 0;
  const Fd esp(encrypts ? socket(ipv6 ? AF_INET6 : AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0) : -1);
  const int esp_port = encrypts ? BindForEsp(esp, ipv6) : 0;
  if (encrypts && esp_port == 0) return Fail("swarm-switch: socket for ESP in UDP");
  const auto host = swarm::links::NetworkNamespace::At("/proc/self/ns/net");
  if (!host.ok() || setns(0, CLONE_NEWNET) != 0) return Fail("swarm-switch: namespace");
  sigset_t end;
  sigemptyset(&end);
  sigaddset(&end, SIGTERM);
  sigprocmask(SIG_BLOCK, &end, nullptr);
  int ready[2];
  if (pipe2(ready, O_CLOEXEC) != 0) return Fail("swarm-switch: pipe");
  const pid_t background = fork();
  if (background < 0) return Fail("swarm-switch: fork");
  Fd ready_writer(ready[1]);
  if (background > 0) {
    ready_writer.Reset();
    char byte = 0;
    return read(ready[0], &byte, 1) == 1 ? 0 : 1;
  }
  close(ready[0]);
  setsid();
  if (!Lock(lock.get(), LockPart::kHolder, F_WRLCK)) return Fail("swarm-switch: lock");
  if (encrypts && !PublishEspPort(lock.get(), ipv6, esp_port)) return Fail("swarm-switch: lock");
  const Fd null(open("/dev/null", O_RDWR | O_CLOEXEC));
  for (int fd = 0; fd < 3; ++fd) dup2(null.get(), fd);
  if (chdir("/") != 0 || write(ready_writer.get(), "", 1) != 1) return 1;
  ready_writer.Reset();
  prctl(PR_SET_NAME, "swarm-switch");
  Hold(path, lock.get(), std::string(argv[1]) + "/" + kIngressPortsFile, *host);
  // A running swarmd keeps the tunnels, so their firewall rules and IPsec states must stay too.
  if (!Lock(lock.get(), LockPart::kOwner, F_WRLCK) && StillAt(path, lock.get())) return 0;
  RemoveOwnTunnels();
  if (setns(host->fd(), CLONE_NEWNET) == 0) swarm::network_overlay::RemoveTraces(argv[2]);
  return 0;
}
