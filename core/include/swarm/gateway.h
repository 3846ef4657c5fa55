// What a plugin needs that serves this node's clients in another protocol than ours.
#pragma once

#include <memory>
#include <string_view>

#include "swarm/export.h"
#include "swarm/guests.h"
#include "swarm/membership.h"
#include "swarm/plugin.h"
#include "swarm/rpc.h"
#include "swarm/status.h"

namespace swarm {

// Optional second interface of an InstanceContext (dynamic_cast). Threading: [any].
class SWARM_EXPORT Gateway {
 public:
  virtual ~Gateway();
  // Calls this node, as clients do over its control socket. Null if there is no node, as in some
  // tests.
  virtual std::shared_ptr<Channel> OpenChannel() noexcept = 0;
  // Listens on a unix socket beside the control socket: for "docker", swarmd-docker.sock beside
  // swarmd.sock, with the same mode and group. The caller owns the descriptor, which does not
  // block. FailedPrecondition if the node has no control socket.
  virtual Result<int> ListenBesideControl(std::string_view name) noexcept = 0;
  // Null if there is no node.
  virtual Membership* membership() noexcept { return nullptr; }
  // Null if this process runs no other nodes, as in a guest.
  virtual Guests* guests() noexcept { return nullptr; }
};

// Null if the host has none.
inline Gateway* FindGateway(InstanceContext& context) noexcept {
  return dynamic_cast<Gateway*>(&context);
}

}  // namespace swarm
