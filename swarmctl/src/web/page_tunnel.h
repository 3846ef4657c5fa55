// Forwards the connections of a local port through ssh to the web view of a manager.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "base/fd.h"
#include "cli/command.h"
#include "manager/ssh_tunnel.h"
#include "streams/port_listener.h"

namespace swarm::ctl {

// swarmctl holds the local port itself, so the port closes with the command even if the ssh
// connection is shared and lives on. Threading: [blocking].
class PageTunnel {
 public:
  // `page.target` is the web view's HOST:PORT on that machine.
  PageTunnel(Invocation& run, SshAddress page) : run_(run), page_(std::move(page)) {}

  // Returns the local address. Its port is that of the web view, unless that port is in use here.
  Result<std::string> Open(bool with_tls);
  // Returns only with an error, such as the end of --timeout.
  Status Serve();

 private:
  // Logs in again if the ssh connection has ended.
  Result<base::Fd> Connect();

  Invocation& run_;
  const SshAddress page_;
  PortListener listener_;
  std::unique_ptr<SshTunnel> ssh_;
};

}  // namespace swarm::ctl
