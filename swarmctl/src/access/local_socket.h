// Inspects a unix socket without making an RPC.
#pragma once

#include <string>

#include "base/fd.h"

namespace swarm::ctl {

// Returns a non-blocking socket, or an empty Fd if the connection is not accepted at once.
base::Fd ConnectToSocket(const std::string& path);

// Returns whether the swarmd at `path` accepts connections without TLS. Skipping TLS is worthwhile,
// because the handshake and OpenSSL's startup take longer than the rest of a short command. It is
// safe, because the socket relies only on its file permissions anyway.
bool AcceptsPlaintext(const std::string& path);

}  // namespace swarm::ctl
