// Connects the router with the plugin that says where the leader's calls go.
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
  // Everything is borrowed.
  LeaderCalls(RouterImpl& router, Runtime& runtime, Network& network);
  ~LeaderCalls();

  // What plugins of proxy/1 reach others by.
  Network& guarded_network() { return guard_; }

  // From now on `finder` says where calls go, or `proxy` takes them there. Null for the role that
  // the configured plugin does not have; without either, this manager answers everything.
  void Begin(RouteFinder* finder, Proxy* proxy);
  // Refuse and End take its store and consensus away.
  ReadBarrier& barrier() { return barrier_; }
  // Null unless there is a `finder`. Valid until End.
  Forwarder* forwarder() { return forwarder_.get(); }
  // [blocking] As End, but with a `finder` calls are refused until End, in words that let other
  // managers try the next leader.
  void Refuse();
  // [blocking] Both may be destroyed afterwards. Idempotent.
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
