// The sockets at the ports 80 and 443. Threading: [blocking].
#pragma once

#include <sys/types.h>
#include <string>
#include <vector>
#include "base/fd.h"
#include "swarm/status.h"

namespace swarm::gateway {

struct Listeners {
  struct Socket {
    base::Fd fd;
    bool tls = false;
  };
  std::vector<Socket> sockets;
  std::vector<std::string> lacking;  // "ADDRESS/PORT"
  Status error;                      // of the first that lacks
  bool shared = false;               // some are those of the running process
};

// Takes the sockets of the process `running`, if that is not 0, and opens the others. A shared
// socket keeps the connections that wait in it. Without addresses, it listens at all.
Listeners OpenListeners(const std::vector<std::string>& addresses, pid_t running);
// OK if one of `lacking` could be opened now.
Status CheckAnyIsFree(const std::vector<std::string>& lacking);

}  // namespace swarm::gateway
