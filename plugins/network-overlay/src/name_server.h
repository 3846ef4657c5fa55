// Answers the DNS queries that this node's tasks send to 127.0.0.11. The server listens once, in
// the switch (the network namespace that carries the tasks' traffic, see switch.h), and identifies
// a task by the task's address on the switch's gateway bridge. It forwards unknown names.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "names.h"
#include "swarm/function.h"
#include "swarm/log.h"
#include "swarm/runtime.h"
#include "swarm/status.h"

namespace boost::asio {
class io_context;
}

namespace swarm::network_overlay {

// The inode distinguishes a namespace from a later namespace at the same path.
struct NamespacePath {
  std::string path;  // if empty, the name server's own namespace
  std::uint64_t inode = 0;
};

// A task of this node that sends queries, and how to answer them.
struct Asker {
  std::vector<std::string> networks;  // the IDs of the task's networks, in order
  std::vector<std::string> servers;   // upstream servers; if empty, those of the host
  // False if the task is on internal networks only. Its queries are then not forwarded to the
  // host's servers, because it could leak data in them.
  bool outside = true;
  std::string stack = {};    // the task finds this stack's services first
  NamespacePath space = {};  // the task's namespace, from which `servers` are asked
  std::vector<OwnName> own_names = {};
};

struct NameServerOptions {
  // Lists the host's servers. It is read for each forwarded query, so changes take effect at once.
  std::string resolv_conf = "/etc/resolv.conf";
  std::uint16_t port = 53;  // the port of the upstream servers
  // If a server has not answered within this time, the next server is asked as well.
  std::chrono::milliseconds next_after{1500};
  // The timeout for the last server.
  std::chrono::milliseconds patience{4000};
};

// Threading: [any].
class NameServer {
 public:
  struct Sockets {
    int udp = -1;
    int tcp = -1;
  };
  static std::unique_ptr<NameServer> Make(const Clock& clock, Logger log,
                                          NameServerOptions options = {});
  virtual ~NameServer() = default;

  // The server works while one thread runs this context. That thread must be in the host's network
  // namespace, from which it queries the host's servers.
  virtual boost::asio::io_context& io() = 0;

  // Takes over sockets that are bound in the switch. They replace the earlier sockets, whose
  // pending queries are still answered.
  virtual void Listen(Sockets sockets) = 0;
  // Changes the names, on the thread that answers.
  virtual void Change(Function<void(Names&)> change) = 0;
  // Queries from addresses that were not set here are refused.
  virtual void SetAsker(const std::string& gateway_address, Asker asker) = 0;
  virtual void RemoveAsker(const std::string& gateway_address) = 0;
  // While names of tasks may be missing, the server answers SERVFAIL instead of NXDOMAIN, because
  // clients do not cache SERVFAIL.
  virtual void SetIncomplete(bool incomplete) = 0;
};

// Binds both sockets to port 53 of `address`, in the namespace of the calling thread.
Result<NameServer::Sockets> BindNameServer(const std::string& address);

}  // namespace swarm::network_overlay
