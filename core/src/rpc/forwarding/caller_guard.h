// Wraps a plugin of the role proxy/1, which forwards calls to the leader itself.
//
// If a forwarded call names no caller, the leader treats it as the forwarding manager's own call,
// with all the rights of a manager. So the guard remembers who made each call that the plugin has
// not answered yet, and adds the caller to each forwarded call that lacks this information.
#pragma once

#include <memory>

#include "swarm/export.h"
#include "swarm/network.h"
#include "swarm/proxy.h"

namespace swarm::rpc {

// Threading: [any].
class SWARM_EXPORT CallerGuard final : public Proxy, public Network {
 public:
  // `network` must outlive the guard. The plugin gets the guard as its Network.
  explicit CallerGuard(Network& network);
  ~CallerGuard() override;

  // Sets the plugin's proxy. Call it only while no call is inside the guard.
  void SetProxy(Proxy* proxy) { proxy_ = proxy; }

  void Unary(CallContextPtr context, Payload request, UnaryReply reply,
             std::shared_ptr<UnaryHandler> here) noexcept override;
  void Stream(ServerStreamPtr stream, std::shared_ptr<StreamHandler> here) noexcept override;
  Result<std::shared_ptr<Channel>> Dial(std::string_view address,
                                        DialOptions options) noexcept override;

 private:
  class Callers;
  class NamingChannel;

  Network& network_;
  const std::shared_ptr<Callers> callers_;
  Proxy* proxy_ = nullptr;
};

}  // namespace swarm::rpc
