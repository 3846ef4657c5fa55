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

  // Opens the tunnel, and returns its local address. The local port is the same as the web view's,
  // unless that port is in use here.
  Result<std::string> Open(bool with_tls);
  // Forwards the browser's connections. It returns only with an error, such as the end of
  // --timeout.
  Status Serve();

 private:
  // Opens one connection through the tunnel. It logs in again if the ssh connection has ended.
  Result<base::Fd> Connect();

  Invocation& run_;
  const SshAddress page_;
  PortListener listener_;
  std::unique_ptr<SshTunnel> ssh_;
};

}  // namespace swarm::ctl
