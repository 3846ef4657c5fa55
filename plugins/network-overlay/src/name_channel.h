// A connection between swarmd and swarm-names: a unix socket with one NameMessage in each packet.
#pragma once

#include <optional>

#include "links/descriptor.h"
#include "name_messages.h"

namespace swarm::network_overlay {

// All that a process needs to answer in the place of another one.
struct NameHandover {
  links::Descriptor udp;
  links::Descriptor tcp;
  // At this socket in the switch, the next swarmd asks for a handover.
  links::Descriptor listener;
  // The connection to the swarm-names that still answers, if there is one. SYNC tells it to stop.
  links::Descriptor predecessor;
  NameTable table;
};

// Takes over the socket, and gives it timeouts and a large buffer.
links::Descriptor LimitNameChannel(int fd);

// Threading: [blocking]. Calls wait as long as the socket's timeouts say, or with MSG_DONTWAIT in
// `flags` not at all. After a failure, errno is EAGAIN if the other end may still be there.
bool SendNameMessage(const links::Descriptor& channel, const NameMessage& message, int flags = 0);
std::optional<NameMessage> ReceiveNameMessage(const links::Descriptor& channel, int flags = 0);
bool SendHandover(const links::Descriptor& channel, const NameHandover& handover);
std::optional<NameHandover> ReceiveHandover(const links::Descriptor& channel);

}  // namespace swarm::network_overlay
