// Tells the service manager that started this process how it is doing, as systemd expects it of
// units with Type=notify.
#pragma once

#include <string>

namespace swarm::daemon {

class ServiceManager {
 public:
  // Takes the address out of the environment, so that programs which plugins start do not answer
  // for this one. To be made while there is one thread.
  ServiceManager();

  // [any] `state`: lines such as "READY=1" and "STATUS=for people". Does nothing without a service
  // manager.
  void Tell(const std::string& state) const;
  // [blocking] Whether it is shutting the system down. It sends the same signal as for a restart.
  bool IsSystemStopping() const;

 private:
  std::string socket_;
};

}  // namespace swarm::daemon
