// Connects the router with the plugin that routes calls to the leader.
#pragma once

#include <memory>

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

  // From now on, `finder` chooses the route of calls. If it is null, this manager answers all
  // calls.
  void Begin(RouteFinder* finder);
  // Returns the barrier that holds reads until a majority confirms the leader. Refuse and End
  // detach it from the store and the consensus.
  ReadBarrier& barrier() { return barrier_; }
  // Null unless there is a `finder`. Valid until End.
  Forwarder* forwarder() { return forwarder_.get(); }
  // [blocking] Like End, but if there is a `finder`, calls are refused until End, with an error
  // that makes other managers try the next leader.
  void Refuse();
  // [blocking] Stops using the finder, which may then be destroyed. Idempotent.
  void End();

 private:
  RouterImpl& router_;
  Runtime& runtime_;
  Network& network_;
  ReadBarrier barrier_{runtime_};
  std::unique_ptr<Forwarder> forwarder_;
};

}  // namespace swarm::rpc
