// Connects the router with the plugin that routes calls to the leader.
#pragma once

#include <memory>

#include "rpc/forwarding/caller_guard.h"
#include "rpc/forwarding/forwarder.h"
#include "rpc/read_barrier.h"
#include "rpc/router.h"
#include "swarm/export.h"
#include "swarm/network.h"
#include "swarm/proxy.h"
#include "swarm/runtime.h"

namespace swarm::rpc {

// Threading: one call at a time.
class SWARM_EXPORT LeaderCalls {
 public:
  // All arguments must outlive this object.
  LeaderCalls(RouterImpl& router, Runtime& runtime, Network& network);
  ~LeaderCalls();

  // Returns the Network that plugins of proxy/1 must use (see CallerGuard).
  Network& guarded_network() { return guard_; }

  // From now on, either `finder` chooses the route of calls, or `proxy` forwards them itself. Pass
  // null for the role that the configured plugin lacks. If both are null, this manager answers all
  // calls.
  void Begin(RouteFinder* finder, Proxy* proxy);
  // Returns the barrier that holds reads until a majority confirms the leader. Refuse and End
  // detach it from the store and the consensus.
  ReadBarrier& barrier() { return barrier_; }
  // Null unless there is a `finder`. Valid until End.
  Forwarder* forwarder() { return forwarder_.get(); }
  // [blocking] Like End, but if there is a `finder`, calls are refused until End, with an error
  // that makes other managers try the next leader.
  void Refuse();
  // [blocking] Stops using the finder and the proxy, which may then be destroyed. Idempotent.
  void End();

 private:
  RouterImpl& router_;
  Runtime& runtime_;
  Network& network_;
  CallerGuard guard_;
  ReadBarrier barrier_{runtime_};
  std::unique_ptr<Forwarder> forwarder_;
};

}  // namespace swarm::rpc
