// Listening sockets that outlive the node, so that clients who come while it starts anew in the
// same process wait instead of being refused.
#pragma once

#include <map>
#include <mutex>
#include <string>

#include "swarm/export.h"
#include "swarm/status.h"
#include "tls/sockets.h"

namespace swarm::node {

// Threading: [any].
class SWARM_EXPORT KeptSockets {
 public:
  KeptSockets();
  ~KeptSockets();

  // A descriptor of the caller's, for the same socket each time.
  Result<int> Listen(const tls::UnixSocketOptions& options);

 private:
  std::mutex mutex_;
  std::map<std::string, base::Fd> sockets_;  // by path. Guarded by mutex_
};

}  // namespace swarm::node
