// Answers the tasks of this node at 127.0.0.11. It listens once, in the switch, and knows who asks
// by the task's address at the gateway. Names that it does not know it asks from others.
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

// The inode tells a namespace from a later one at the same path.
struct NamespacePath {
  std::string path;  // empty: the name server's own namespace
  std::uint64_t inode = 0;
};

struct Asker {
  std::vector<std::string> networks;  // ids, in order
  std::vector<std::string> servers;   // for other names; empty: the host's
  // False: it is on internal networks only, so the host's servers are not asked for it. Otherwise
  // it could send data out in questions.
  bool outside = true;
  std::string stack = {};    // whose services it finds first
  NamespacePath space = {};  // the task's, from which `servers` are asked
  std::vector<OwnName> own_names = {};
};

struct NameServerOptions {
  // Names the host's servers. Read for each question that is passed on, so changes count at once.
  std::string resolv_conf = "/etc/resolv.conf";
  std::uint16_t port = 53;  // of the other servers
  // If a server has not answered for so long, the next one is asked as well.
  std::chrono::milliseconds next_after{1500};
  // How long the last one may take.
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

  // The server works while one thread runs this. That thread is in the host's network namespace,
  // and asks the host's servers from there.
  virtual boost::asio::io_context& io() = 0;

  // Takes over sockets that are bound in the switch. Replaces earlier ones; the questions that
  // came through those are still answered.
  virtual void Listen(Sockets sockets) = 0;
  // Changes the names, on the thread that answers.
  virtual void Change(Function<void(Names&)> change) = 0;
  // Others than those set here are refused.
  virtual void SetAsker(const std::string& gateway_address, Asker asker) = 0;
  virtual void RemoveAsker(const std::string& gateway_address) = 0;
  // While names of tasks may be missing, "no such name" is answered as a failure of the server,
  // which clients do not remember.
  virtual void SetIncomplete(bool incomplete) = 0;
};

// Binds both sockets to port 53 of `address`, in the namespace of the calling thread.
Result<NameServer::Sockets> BindNameServer(const std::string& address);

}  // namespace swarm::network_overlay
