// What can be learned of a unix socket without a call.
#pragma once

#include <string>

#include "base/fd.h"

namespace swarm::ctl {

// Empty if nobody accepts the connection at once. The socket does not block.
base::Fd ConnectToSocket(const std::string& path);

// Whether a swarmd listens there that needs no TLS. The handshake and the start of OpenSSL would
// take longer than the rest of a short command, and only the socket's permissions protect it.
bool AcceptsPlaintext(const std::string& path);

}  // namespace swarm::ctl
