// Reports this process's state to its service manager, as systemd expects from units with
// Type=notify.
#pragma once

#include <string>

namespace swarm::daemon {

class ServiceManager {
 public:
  // Removes the socket's address from the environment, so that programs that plugins start cannot
  // report in this process's name. Construct the object before any other thread exists.
  ServiceManager();

  // [any] Sends `state`, which has lines such as "READY=1" and "STATUS=text". Does nothing without
  // a service manager.
  void Tell(const std::string& state) const;
  // [blocking] Returns whether the service manager is shutting the system down. SIGTERM alone does
  // not show that, because a restart of the service sends it too.
  bool IsSystemStopping() const;

 private:
  std::string socket_;
};

}  // namespace swarm::daemon
