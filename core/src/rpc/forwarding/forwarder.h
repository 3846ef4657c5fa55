// Forwards calls to the leader. A RouteFinder (swarm/proxy.h) says which manager that is.
#pragma once

#include <memory>

#include "rpc/proxy.h"
#include "swarm/export.h"
#include "swarm/network.h"
#include "swarm/proxy.h"
#include "swarm/runtime.h"

namespace swarm::rpc {

// This manager's readiness to answer calls as the leader. A call waits until the manager is ready
// for it.
enum class Stage : unsigned char {
  kHolding,   // its store accepts no writes yet
  kStarting,  // its store accepts writes, and the leader's components are starting
  kServing,
  kLeaving,  // it is stopping, and hands leadership over
};

// Threading: [any], but Stop and the destructor are [blocking]. `network` and `finder` must stay
// valid until Stop returns.
class SWARM_EXPORT Forwarder final : public Proxy {
 public:
  Forwarder(Runtime& runtime, Network& network, RouteFinder& finder);
  ~Forwarder() override;

  // The initial stage is kServing.
  void SetStage(Stage stage);
  // Whether a handler of this manager has a unary call that it has not answered yet.
  bool answering() const;
  // Refuses new calls, and calls for which there is no leader. Other calls continue, including
  // those that this manager handles.
  void Drain();
  // Returns whether no call is waiting, and every unary call and every read has been answered.
  bool idle() const;
  // Refuses new calls, and calls that wait for a leader. Calls that were already sent to a leader
  // may still be answered.
  void Stop();

  void Unary(CallContextPtr context, Payload request, UnaryReply reply,
             std::shared_ptr<UnaryHandler> here) noexcept override;
  void Stream(ServerStreamPtr stream, std::shared_ptr<StreamHandler> here) noexcept override;

 private:
  class State;  // shared with calls, which may outlive the forwarder
  const std::shared_ptr<State> state_;
};

}  // namespace swarm::rpc
