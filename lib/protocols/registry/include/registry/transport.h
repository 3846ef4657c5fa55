// The HTTP transport for a registry::Client.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "kit/http.h"
#include "swarm/files.h"
#include "swarm/log.h"
#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::registry {

// Returns the certificates of these PEM files. [blocking]
Result<std::string> ReadAuthorities(FileSystem& files, const std::vector<std::string>& paths);
// The same for one file or none. A file that cannot be used is logged, and does not keep a node
// from starting. [blocking]
std::string ReadAuthorities(FileSystem& files, const std::string& path, const Logger& logger);

// Trusts `authorities` besides the machine's, and takes no thread until it is used. Each registry
// has `connections` of its own, so a silent one delays no other.
std::unique_ptr<http::Transport> MakeTransport(Runtime& runtime, Duration timeout,
                                               std::string authorities,
                                               std::size_t connections = 8);

}  // namespace swarm::registry
