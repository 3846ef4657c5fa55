// A fake of the interface through which a plugin calls its own node (swarm/gateway.h). The calls
// reach the handlers of a MemoryRouter. fakes/cluster.h puts these parts together.
// Threading: one thread, as in a simulation.
#pragma once

#include <memory>
#include <string_view>

#include "fakes/instance_context.h"
#include "fakes/router.h"
#include "swarm/gateway.h"

namespace swarm::fakes {

// Returns a channel to the router's handlers, which see `caller`. A method without a handler
// answers Unimplemented. Timeouts and metadata are not passed on.
std::shared_ptr<Channel> ChannelTo(MemoryRouter& router, Identity caller, Listener listener);

// A context in which FindGateway succeeds. Its calls come from the manager `node_info.node_id`.
class GatewayContext final : public FakeContext, public Gateway {
 public:
  GatewayContext(const FakeContext& context, MemoryRouter& router)
      : FakeContext(context), router_(router) {
    router_part = &router;
  }

  std::shared_ptr<Channel> OpenChannel() noexcept override {
    return ChannelTo(router_, {node_info.node_id, node_info.cluster_id, {"swarm-manager"}},
                     Listener::kLocal);
  }
  Result<int> ListenBesideControl(std::string_view /*name*/) noexcept override {
    return Status(Code::kFailedPrecondition, "a fake node has no control socket");
  }

 private:
  MemoryRouter& router_;
};

}  // namespace swarm::fakes
