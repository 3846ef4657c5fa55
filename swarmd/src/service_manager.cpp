#include "service_manager.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdlib>

#include "base/child_process.h"

namespace swarm::daemon {

ServiceManager::ServiceManager() {
  const char* socket = std::getenv("NOTIFY_SOCKET");
  if (socket == nullptr) return;
  socket_ = socket;
  for (const char* name : {"NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID"}) unsetenv(name);
}

void ServiceManager::Tell(const std::string& state) const {
  sockaddr_un address{};
  if (socket_.empty() || socket_.size() >= sizeof address.sun_path) return;
  address.sun_family = AF_UNIX;
  std::copy(socket_.begin(), socket_.end(), address.sun_path);
  // An abstract socket's name is written with a leading @.
  if (socket_.front() == '@') address.sun_path[0] = '\0';
  const int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return;
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + socket_.size());
  // Errors are ignored: a service manager that no longer listens does not need the message.
  [[maybe_unused]] const auto sent =
      sendto(fd, state.data(), state.size(), MSG_NOSIGNAL | MSG_DONTWAIT,
             reinterpret_cast<const sockaddr*>(&address), size);
  close(fd);
}

bool ServiceManager::IsSystemStopping() const {
  if (socket_.empty()) return false;
  const base::Captured run =
      base::Capture({.command = {"systemctl", "is-system-running"},
                     .search_path = true,
                     .own_process_group = true,
                     .inherits_environment = true},
                    {.timeout = std::chrono::seconds(20), .most_output = 32});
  return run.output == "stopping\n";
}

}  // namespace swarm::daemon
