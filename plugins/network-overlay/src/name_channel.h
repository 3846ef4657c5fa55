// A connection between swarmd and swarm-names, the helper that answers the tasks' DNS queries: a
// unix socket with one NameMessage in each packet.
#pragma once

#include <optional>

#include "base/fd.h"
#include "name_messages.h"

namespace swarm::network_overlay {

// Everything that a process needs to take over the name service from another process.
struct NameHandover {
  base::Fd udp;
  base::Fd tcp;
  // A listening socket in the switch's namespace. The next swarmd connects to it to get a handover.
  base::Fd listener;
  // The connection to the swarm-names process that still answers, if any. A SYNC message tells it
  // to stop.
  base::Fd predecessor;
  NameTable table;
};

// Takes over the socket, and gives it timeouts and a large buffer.
base::Fd AdoptNameChannel(int fd);

// Threading: [blocking]. Calls block up to the socket's timeouts, or not at all with MSG_DONTWAIT
// in `flags`. After a failure, errno is EAGAIN if the other end may still be there.
bool SendNameMessage(const base::Fd& channel, const NameMessage& message, int flags = 0);
std::optional<NameMessage> ReceiveNameMessage(const base::Fd& channel, int flags = 0);
bool SendHandover(const base::Fd& channel, const NameHandover& handover);
std::optional<NameHandover> ReceiveHandover(const base::Fd& channel);

}  // namespace swarm::network_overlay
