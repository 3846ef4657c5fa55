// Takes calls to whoever leads, as a RouteFinder says.
#pragma once

#include <memory>

#include "swarm/export.h"
#include "swarm/network.h"
#include "swarm/proxy.h"
#include "swarm/runtime.h"

namespace swarm::rpc {

// How far this manager is ready for the calls that a RouteFinder sends to it. The others wait.
enum class Stage : unsigned char {
  kHolding,   // its store does not lead yet
  kStarting,  // its store leads, and the leader's components are starting
  kServing,
  kLeaving,  // it stops, and is handing leadership over
};

// Threading: [any], but Stop and the destructor are [blocking]. Both `network` and `finder` are
// borrowed and outlive Stop.
class SWARM_EXPORT Forwarder final : public Proxy {
 public:
  Forwarder(Runtime& runtime, Network& network, RouteFinder& finder);
  ~Forwarder() override;

  // At first it is kServing.
  void SetStage(Stage stage);
  // Whether a handler of this manager has a unary call that it has not answered yet.
  bool answering() const;
  // Refuses new calls, and those for which there is no leader. The others go on, also here.
  void Drain();
  // Whether no call waits, and every unary call and every read has its answer.
  bool idle() const;
  // Refuses new calls, and those that wait for a leader. Calls that a leader has may still be
  // answered.
  void Stop();

  void Unary(CallContextPtr context, Payload request, UnaryReply reply,
             std::shared_ptr<UnaryHandler> here) noexcept override;
  void Stream(ServerStreamPtr stream, std::shared_ptr<StreamHandler> here) noexcept override;

 private:
  class State;  // calls outlive the forwarder, and hold this
  const std::shared_ptr<State> state_;
};

}  // namespace swarm::rpc
